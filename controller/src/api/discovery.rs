//! Tells a host without files what it needs to make a credential. Any peer may ask, so nothing here is secret.

use std::sync::Arc;

use muster_channel::tls::Role;
use muster_proto::wire::discovery_server::Discovery;
use muster_proto::wire::{ClusterDescription, DescribeCluster};
use tonic::{Request, Response, Status};

use crate::context::ControllerContext;

/// The gRPC service.
pub(crate) struct DiscoveryService {
    controller: Arc<ControllerContext>,
    /// Read once. Hosts use only its key, which a renewal keeps.
    authority: String,
}

impl DiscoveryService {
    pub(crate) fn new(controller: Arc<ControllerContext>) -> Self {
        let path = controller.settings.home.as_ref().map(|home| home.authority(Role::Replica));
        // May wait: this runs once, when the controller starts.
        Self { authority: path.and_then(|path| std::fs::read_to_string(path).ok()).unwrap_or_default(), controller }
    }
}

#[tonic::async_trait]
impl Discovery for DiscoveryService {
    async fn describe(&self, _: Request<DescribeCluster>) -> Result<Response<ClusterDescription>, Status> {
        let (controller, config) = (&self.controller, &self.controller.local_config);
        if controller.member().is_none() {
            return Err(Status::unavailable("this controller is not a member of a cluster yet"));
        }
        Ok(Response::new(ClusterDescription {
            cluster: config.cluster_name.clone(),
            authority: self.authority.clone(),
            uses_tls: controller.uses_tls(),
            auth_type: config.auth_type.clone(),
            munge_socket: config.auth_info.get("socket").cloned().unwrap_or_default(),
            now_ms: (controller.platform.wall_ms)(),
        }))
    }
}
