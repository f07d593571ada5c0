//! Finds a controller, and checks that it has the expected authority.

use std::sync::Arc;
use std::time::Duration;

use muster_proto::wire::discovery_client::DiscoveryClient;
use muster_proto::wire::{ClusterDescription, DescribeCluster};
use tokio::time::{Instant, sleep, timeout};

use super::error::JoinError;
use crate::client::dial;
use crate::peers::identity::KeyId;
use crate::platform::Platform;
use crate::tls::{Certificate, PinnedNet};

const CONNECT: Duration = Duration::from_secs(2);
const ANSWER_WITHIN: Duration = Duration::from_secs(8);
/// Controllers may be starting, or busy with hundreds of other hosts.
const TRY_FOR: Duration = Duration::from_secs(30);
const PAUSE_MS: u64 = 500;

/// A controller that has answered.
pub(super) struct Discovered {
    address: String,
    /// It came over TLS if an authority was expected.
    pub(super) description: ClusterDescription,
    /// Connects only to controllers of this authority.
    pub(super) platform: Platform,
}

impl Discovered {
    /// Whether this controller accepts the certificate that `platform` shows.
    pub(super) async fn accepts(&self, platform: &Platform) -> bool {
        describe(platform, &self.address).await.is_ok()
    }
}

/// Asks the controllers in turn. `authority` is the expected one; `None`: the cluster has no TLS.
pub(super) async fn discover(
    platform: &Platform,
    controllers: &[String],
    authority: Option<KeyId>,
) -> Result<Discovered, JoinError> {
    let started = Instant::now();
    loop {
        let (mut silent, mut wrong) = (Vec::new(), None);
        for address in controllers {
            match ask(platform, address, authority).await {
                Ok(discovered) => return Ok(discovered),
                Err(JoinError::Unreachable(why)) => silent.push(why),
                Err(why) => wrong = wrong.or(Some(why)),
            }
        }
        if let Some(why) = wrong {
            return Err(why);
        }
        if started.elapsed() >= TRY_FOR {
            return Err(JoinError::Unreachable(silent.join("; ")));
        }
        sleep(Duration::from_millis(PAUSE_MS + platform.random.below(PAUSE_MS))).await;
    }
}

async fn ask(platform: &Platform, address: &str, authority: Option<KeyId>) -> Result<Discovered, JoinError> {
    let claimed = describe(platform, address).await?;
    let Some(expected) = authority else {
        if claimed.uses_tls {
            return Err(JoinError::NeedsToken(address.to_owned()));
        }
        return Ok(Discovered { address: address.to_owned(), description: claimed, platform: platform.clone() });
    };
    let another = || JoinError::AnotherAuthority(address.to_owned());
    let root = Certificate::find(&claimed.authority, expected).ok_or_else(another)?;
    let net = PinnedNet::new(platform.net.clone(), root.der, &claimed.cluster).ok_or_else(another)?;
    let platform = Platform { net: Arc::new(net), ..platform.clone() };
    // Any machine can show the authority's certificate. The handshake proves the controller, and the cluster's name.
    Ok(Discovered { address: address.to_owned(), description: describe(&platform, address).await?, platform })
}

async fn describe(platform: &Platform, address: &str) -> Result<ClusterDescription, JoinError> {
    let mut client = DiscoveryClient::new(dial(platform, address, CONNECT));
    match timeout(ANSWER_WITHIN, client.describe(DescribeCluster {})).await {
        Ok(Ok(answer)) => Ok(answer.into_inner()),
        Ok(Err(status)) => Err(JoinError::Unreachable(format!("{address}: {}", status.message()))),
        Err(_) => Err(JoinError::Unreachable(format!("{address}: no answer"))),
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::Enrolled;
    use muster_proto::wire::discovery_server::{Discovery, DiscoveryServer};
    use tonic::service::Routes;
    use tonic::{Request, Response, Status};

    use super::*;
    use crate::home::Home;
    use crate::joining::{HostKeys, Owners};
    use crate::tls::{Authority, Identity, Role, Tls};

    struct Shows(String);

    #[tonic::async_trait]
    impl Discovery for Shows {
        async fn describe(&self, _: Request<DescribeCluster>) -> Result<Response<ClusterDescription>, Status> {
            let (cluster, authority) = ("c".to_owned(), self.0.clone());
            Ok(Response::new(ClusterDescription { cluster, authority, uses_tls: true, ..Default::default() }))
        }
    }

    /// Asks a server that shows the certificate of `shown`, and has one for `role` from `signer`.
    async fn meet(expected: &Authority, shown: &Authority, signer: &Authority, role: Role) -> Result<(), String> {
        let (dir, platform) = (tempfile::tempdir().unwrap(), Platform::real());
        let (home, now_s) = (Home::at(dir.path()), (platform.wall_ms)() / 1000);
        let keys = HostKeys::read_or_make(&home).unwrap();
        let own = Identity::new("c", role, "x").unwrap();
        let node_certificate = signer.sign(&own, &keys.node.public(), now_s, 1).unwrap();
        let enrolled = Enrolled { authority: signer.file().text(), node_certificate, ..Enrolled::default() };
        keys.store(&home, &enrolled, Owners::default(), now_s).unwrap();
        let (cert, key) = home.pair(Role::Node);
        let words =
            [("ca_cert", home.authority(Role::Node)), ("ctld_cert", cert.clone()), ("ctld_cert_key", key.clone())];
        let words = words.into_iter().chain([("slurmd_cert", cert), ("slurmd_cert_key", key)]);
        let words = words.map(|(word, path)| (format!("{word}_file"), path.display().to_string())).collect();
        let words = crate::tls::TlsWords::read(&words, dir.path()).unwrap();
        let tls = Tls::load(words, own, &home.owners(Role::Node), platform.wall_ms.clone()).unwrap();
        let listener = platform.clone().with_tls(Some(&tls)).net.listen("127.0.0.1:0").await.unwrap();
        let address = listener.address().unwrap();
        let routes = Routes::new(DiscoveryServer::new(Shows(shown.file().text())));
        tokio::spawn(crate::server::serve(listener, routes, std::future::pending()));
        let key = expected.certificate().key;
        ask(&platform, &address, Some(key)).await.map(drop).map_err(|why| why.to_string())
    }

    #[tokio::test]
    async fn only_a_controller_of_the_tokens_authority_is_believed() {
        let now_s = (Platform::real().wall_ms)() / 1000;
        let [ours, other] = [(); 2].map(|()| Authority::create("c", now_s, 1).unwrap());
        assert_eq!(meet(&ours, &ours, &ours, Role::Replica).await, Ok(()));
        assert!(meet(&ours, &other, &other, Role::Replica).await.unwrap_err().contains("the token was not sent"));
        let with_copied_authority = meet(&ours, &ours, &other, Role::Replica).await.unwrap_err();
        assert!(with_copied_authority.contains("TLS failed"), "{with_copied_authority}");
        let node = meet(&ours, &ours, &ours, Role::Node).await.unwrap_err();
        assert!(node.contains("this connection is for a replica"), "{node}");
    }
}
