//! Temporary files for a program or script of the site. They are made, read and removed away from the controller's workers.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::Lane;
use tokio::runtime::Handle;

use super::program::Programs;

static LANE: Lane = Lane::new("TMPDIR", 4);
/// The files are small, so a directory that takes longer hangs.
const ANSWER_MAX: Duration = Duration::from_secs(10);

/// Holds files that are removed when `T` is dropped.
pub(crate) struct Scratch<T: Send + Sync + 'static> {
    /// `None` only while this is dropped.
    files: Option<Arc<T>>,
    is_simulated: bool,
}

impl<T: Send + Sync + 'static> Scratch<T> {
    pub(crate) async fn make(
        programs: &dyn Programs,
        make: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<Self> {
        let is_simulated = programs.is_simulated();
        let files = if is_simulated { make()? } else { LANE.io(directory(), ANSWER_MAX, make).await? };
        Ok(Self { files: Some(Arc::new(files)), is_simulated })
    }

    /// Only for what needs no file system, such as the paths.
    pub(crate) fn get(&self) -> &Arc<T> {
        self.files.as_ref().expect("they are only taken by `drop`")
    }

    pub(crate) async fn read<R: Send + 'static>(&self, read: fn(&T) -> io::Result<R>) -> io::Result<R> {
        let files = self.get().clone();
        if self.is_simulated { read(&files) } else { LANE.io(directory(), ANSWER_MAX, move || read(&files)).await }
    }
}

impl<T: Send + Sync + 'static> Drop for Scratch<T> {
    fn drop(&mut self) {
        let files = self.files.take();
        if let Some(runtime) = Handle::try_current().ok().filter(|_| !self.is_simulated) {
            runtime.spawn(LANE.call(directory(), Duration::MAX, move || drop(files)));
        }
    }
}

fn directory() -> String {
    std::env::temp_dir().display().to_string()
}
