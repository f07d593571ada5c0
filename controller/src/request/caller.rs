//! The sender of a request.

use muster_channel::tls::{Identity, KeyId};
use muster_channel::{Holder, Peer};
use muster_dialect::errno;
use muster_proto::durable::{Channel, Command, Origin, RequestKey, command};
use muster_proto::wire::ClientUser;
use tokio::time::Instant;
use tonic::Status;

use super::refusal::Refusal;

/// An authenticated sender, and what it said about its request.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    pub(crate) uid: u32,
    pub(crate) gid: u32,
    /// The login name, if it decides what the caller may see. Otherwise reads do not wait for the name service.
    pub(crate) name: String,
    /// root or SlurmUser.
    pub(crate) admin: bool,
    /// The sender according to the credential: "client", "replica:NAME".
    pub(crate) sender: String,
    pub(crate) host: String,
    /// IP address of its connection.
    pub(crate) address: String,
    /// Answer from this replica's own state.
    pub(crate) local: bool,
    /// Answer from this replica's own state, and say how old it may be.
    pub(crate) stale: bool,
    /// Whether the answer cannot be read on its way: the connection uses TLS, or does not leave this host.
    pub(crate) private: bool,
    /// What the certificate of its connection says.
    pub(crate) certificate: Option<(Identity, KeyId)>,
    /// It was authenticated by a JSON web token.
    pub(crate) has_web_token: bool,
    /// `use_jwt_client_ids`: the user as the token describes them. It counts only for this request.
    pub(crate) token_user: Option<Box<ClientUser>>,
    /// A front end in this process sends at most so many rows of a listing to the caller.
    pub(crate) page_rows: Option<usize>,
    /// Identifies the request. A repeat has the same key. The proposer adds the end of its validity.
    pub(crate) key: RequestKey,
    /// After this it must not be carried out.
    pub(crate) valid_until: Instant,
}

impl Caller {
    /// The command that carries out this request. If the request is repeated, the command is still applied once.
    pub(crate) fn command(&self, user_name: &str, body: command::Body) -> Command {
        Command { origin: Some(self.origin(user_name)), request: Some(self.key.clone()), body: Some(body) }
    }

    /// A command that prepares the one that answers. Applying it twice must be harmless.
    pub(crate) fn preparing_command(&self, body: command::Body) -> Command {
        Command { origin: Some(self.origin("")), request: None, body: Some(body) }
    }

    /// 16 bytes, the same when the request is repeated.
    pub(crate) fn request_id(&self) -> &[u8] {
        &self.key.id
    }

    /// The sender, as commands name it.
    pub(crate) fn origin(&self, user_name: &str) -> Origin {
        Origin {
            uid: self.uid,
            gid: self.gid,
            host: self.host.clone(),
            address: self.address.clone(),
            channel: Channel::Client.into(),
            user_name: user_name.to_owned(),
            admin: self.admin,
        }
    }

    /// The holder whose share of this controller's resources the request uses.
    pub(crate) fn holder(&self) -> Holder {
        if self.admin { Holder::Trusted } else { Holder::User(self.uid) }
    }

    /// Whether this is root, SlurmUser, or `uid` itself.
    pub(crate) fn may_act_for(&self, uid: u32) -> bool {
        self.admin || self.uid == uid
    }

    pub(crate) fn require_admin(&self) -> Result<(), Refusal> {
        if self.admin { Ok(()) } else { Err(Refusal::denied()) }
    }

    /// For what belongs to other users: their scripts and environments. `controller` is the name of this one.
    pub(crate) fn require_private(&self, controller: &str) -> Result<(), Refusal> {
        if self.private {
            return Ok(());
        }
        let why = format!(
            "controller {controller} sends this only over TLS or within its own host: run the command on {controller}, or set up \
             TLS (muster pki)"
        );
        Err(Refusal::with(errno::ESLURM_ACCESS_DENIED, why))
    }
}

/// The peer whose connection a request came on.
pub(crate) fn peer_of<T>(request: &tonic::Request<T>) -> Result<Peer, Status> {
    Peer::of(request).map_err(|why| Status::unauthenticated(why.to_string()))
}
