//! Reads a listing of the history page by page, as a command does.

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::records::{HistoryPages, RunSink, next_page};
use muster_proto::wire::ListHistory;
use muster_proto::wire::request::Body;

use super::call::{RestCall, unexpected};

pub(super) const FAILED: &str = "Unable to query jobs";

impl RestCall {
    /// Passes all runs to `sink`. `first` asks for the first page. `check` may end the listing after each page.
    pub(super) async fn read_history<S: RunSink + Send + 'static>(
        &self,
        first: ListHistory,
        sink: S,
        mut check: impl FnMut(&HistoryPages<S>) -> Result<(), Problem> + Send,
    ) -> Result<HistoryPages<S>, Problem> {
        let mut pages = HistoryPages::new(sink);
        let mut next = Some(first);
        while let Some(question) = next {
            if self.client_waits.strong_count() == 0 {
                return Err(Problem::new(errno::SLURMCTLD_COMMUNICATIONS_SEND_ERROR, FAILED, "the client has gone"));
            }
            let page = self.ask_for_jobs(Body::ListHistory(question.clone()), FAILED).await?;
            next = next_page(&question, &page).map_err(|_| unexpected())?;
            let read = self.in_background(move || pages.read(&page).map(|()| pages)).await?;
            pages = read.map_err(|_| unexpected())?;
            check(&pages)?;
        }
        Ok(pages)
    }
}
