//! Tells a host without files what it needs to make a credential. Any peer may ask, so nothing here is secret.

use std::sync::Arc;

use muster_channel::Home;
use muster_channel::tls::{Role, TrustFile};
use muster_proto::wire::discovery_server::Discovery;
use muster_proto::wire::{ClusterDescription, DescribeCluster};
use tonic::{Request, Response, Status};

use crate::context::ControllerContext;

/// The gRPC service.
pub(crate) struct DiscoveryService {
    controller: Arc<ControllerContext>,
    /// Read once. Hosts use only the keys, which a renewal keeps, and the state has later authorities.
    authorities: TrustFile,
}

impl DiscoveryService {
    pub(crate) fn new(controller: Arc<ControllerContext>) -> Self {
        // May wait: this runs once, when the controller starts.
        let read = |home: &Home| TrustFile::read(&home.authority(Role::Replica), &home.owners(Role::Replica)).ok();
        Self { authorities: controller.settings.home.as_ref().and_then(read).unwrap_or_default(), controller }
    }
}

#[tonic::async_trait]
impl Discovery for DiscoveryService {
    async fn describe(&self, _: Request<DescribeCluster>) -> Result<Response<ClusterDescription>, Status> {
        let (controller, config) = (&self.controller, &self.controller.local_config);
        let Some(member) = controller.member() else {
            return Err(Status::unavailable("this controller is not a member of a cluster yet"));
        };
        let trust = member.local.read(|cluster| cluster.trust().clone());
        let is_newer = trust.version > self.authorities.trust.version;
        let authority =
            if is_newer { self.authorities.following(&trust).lineage() } else { self.authorities.lineage() };
        Ok(Response::new(ClusterDescription {
            cluster: config.cluster_name.clone(),
            authority,
            uses_tls: controller.uses_tls(),
            auth_type: config.auth_type.clone(),
            munge_socket: config.auth_info.get("socket").cloned().unwrap_or_default(),
            now_ms: (controller.platform.wall_ms)(),
        }))
    }
}
