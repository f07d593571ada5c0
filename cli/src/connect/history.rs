//! Reads a listing of the history page by page. A second thread takes each page while the next one is asked for.

use std::time::{Duration, Instant};

use muster_fields::records::{HistoryPages, PageError, RunSink, first_page, next_page};
use muster_proto::wire::ListHistory;

use super::stdio::show_progress;
use super::{Client, Refusal};

/// A listing that has taken so long shows its progress on a terminal.
const QUIET: Duration = Duration::from_secs(2);

/// The line of progress, which is removed before the command prints anything else.
struct Progress {
    began: Instant,
    runs: usize,
    is_shown: bool,
}

impl Client {
    /// Passes all runs that `question` means to `sink`. After an error the sink is gone, so no short answer is printed.
    pub(crate) async fn read_history<S: RunSink + Send + 'static>(
        &self,
        question: ListHistory,
        cluster: &str,
        sink: S,
    ) -> Result<HistoryPages<S>, Refusal> {
        let mut progress = Progress { began: Instant::now(), runs: 0, is_shown: false };
        let mut pages = HistoryPages::new(sink);
        let mut question = first_page(question);
        let mut page = self.history_page(question.clone(), cluster).await?;
        while let Some(next) = next_page(&question, &page)? {
            question = next;
            progress.add(page.len());
            let reading = tokio::task::spawn_blocking(move || pages.read(&page).map(|()| pages));
            page = self.history_page(question.clone(), cluster).await?;
            pages = reading.await.expect("reading a page does not panic")?;
        }
        pages.read(&page)?;
        Ok(pages)
    }
}

impl Progress {
    fn add(&mut self, runs: usize) {
        self.runs += runs;
        let elapsed = self.began.elapsed();
        if elapsed >= QUIET {
            show_progress(&format!("Reading the history: {} jobs found in {} s", self.runs, elapsed.as_secs()));
            self.is_shown = true;
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.is_shown {
            show_progress("");
        }
    }
}

impl From<PageError> for Refusal {
    fn from(error: PageError) -> Self {
        Self::of_failure(u32::MAX, &error.to_string())
    }
}
