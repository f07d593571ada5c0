//! The network of nodes that have no link to one controller.

use std::io;
use std::sync::Arc;

use muster_channel::{BoxFuture, BoxStream, Listener, Net};

/// A connection to `address` gets no answer.
pub(super) struct CutLink {
    pub(super) net: Arc<dyn Net>,
    pub(super) address: String,
}

impl Net for CutLink {
    fn connect(&self, address: &str) -> BoxFuture<'static, io::Result<BoxStream>> {
        if address == self.address {
            return Box::pin(std::future::pending());
        }
        self.net.connect(address)
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, io::Result<Box<dyn Listener>>> {
        self.net.listen(address)
    }
}
