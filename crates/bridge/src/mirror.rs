//! A copy of some objects of the API server, which a watch keeps up to date.

use std::fmt::Debug;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use futures::StreamExt;
use kube::client::Body;
use kube::runtime::reflector::store::Writer;
use kube::runtime::reflector::{Store, store};
use kube::runtime::watcher::{DefaultBackoff, Event};
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, Client, Resource};
use serde::de::DeserializeOwned;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use crate::round::report;

/// A watch is renewed before the client would take its silence for a dead connection.
const WATCH_S: u32 = 50;
/// A copy is out of date if its watch was not renewed for this time.
const RENEWAL_MAX: Duration = Duration::from_secs(WATCH_S as u64 + 5);
/// A resumed watch gets this time to deliver the changes that it has missed.
const CATCH_UP: Duration = Duration::from_secs(2);
/// Without the right to watch, this is the pause between two lists.
const LIST_AGAIN: Duration = Duration::from_secs(1);

pub struct Mirror<K: Resource<DynamicType = ()> + 'static> {
    store: Store<K>,
    validity: Validity,
}

impl<K: Resource<DynamicType = ()> + Clone + Debug + DeserializeOwned + Send + Sync> Mirror<K> {
    /// Returns when the first list is complete. `fields` selects the objects.
    pub async fn start(client: &Client, fields: &str) -> Result<Self> {
        let (store, writer) = store();
        let validity = Validity::default();
        let api = Api::all(observing_watches(client.clone(), validity.clone()));
        let config = watcher::Config::default().fields(fields).timeout(WATCH_S);
        tokio::spawn(Self::watch_loop(api, config, writer, validity.clone()));
        store.wait_until_ready().await?;
        Ok(Self { store, validity })
    }

    pub fn state(&self) -> Vec<Arc<K>> {
        self.store.state()
    }

    pub fn is_current(&self) -> bool {
        self.validity.holds()
    }

    /// After an error the watcher resumes by itself, and lists again only if the API server asks for that.
    async fn watch_loop(api: Api<K>, config: watcher::Config, mut writer: Writer<K>, validity: Validity) {
        let begin = || watcher(api.clone(), config.clone()).modify(|it| it.meta_mut().managed_fields = None).boxed();
        let mut events = begin();
        // `default_backoff` would return to its shortest pause at each `Event::Init`, so also while lists fail.
        let mut pauses = DefaultBackoff::default();
        while let Some(event) = events.next().await {
            let error = match event {
                Ok(event) => {
                    writer.apply_watcher_event(&event);
                    if matches!(event, Event::InitDone) {
                        validity.begin_in(Duration::ZERO);
                    }
                    continue;
                }
                Err(error) => error,
            };
            let pause = if is_watch_forbidden(&error) {
                events = begin();
                LIST_AGAIN
            } else {
                validity.end();
                pauses.next().unwrap_or(LIST_AGAIN)
            };
            report(format!("watching {}", api.resource_url()), &error.into());
            sleep(pause).await;
        }
    }
}

/// The period in which a copy counts as current.
#[derive(Clone, Default)]
struct Validity(watch::Sender<Option<Range<Instant>>>);

impl Validity {
    fn holds(&self) -> bool {
        self.0.borrow().as_ref().is_some_and(|period| period.contains(&Instant::now()))
    }

    fn begin_in(&self, delay: Duration) {
        let now = Instant::now();
        self.0.send_replace(Some(now + delay..now + RENEWAL_MAX));
    }

    fn end(&self) {
        self.0.send_replace(None);
    }
}

/// The watcher reports neither that it has resumed nor that its requests hang. So this client looks at the answers.
fn observing_watches(client: Client, validity: Validity) -> Client {
    let send = move |request: http::Request<Body>| {
        let client = client.clone();
        let validity = validity.clone();
        async move {
            let is_watch = request.uri().query().is_some_and(|query| query.contains("watch=true"));
            let response = client.send(request).await?;
            if is_watch && response.status().is_success() {
                validity.begin_in(if validity.holds() { Duration::ZERO } else { CATCH_UP });
            }
            kube::Result::<_>::Ok(response)
        }
    };
    Client::new(tower::service_fn(send), "")
}

fn is_watch_forbidden(error: &watcher::Error) -> bool {
    use watcher::Error::{WatchFailed, WatchStartFailed};
    matches!(error, WatchStartFailed(kube::Error::Api(status)) | WatchFailed(kube::Error::Api(status)) if status.code == 403)
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Node;
    use serde_json::json;

    use super::*;
    use crate::fake_api::FakeApi;

    const LIST: &str = "limit=";
    const WATCH: &str = "watch=true";

    async fn answer_list(api: &mut FakeApi) {
        api.expect(LIST).await.answer(json!({ "metadata": { "resourceVersion": "7" }, "items": [] }));
    }

    async fn started() -> (Mirror<Node>, FakeApi) {
        let (client, mut api) = FakeApi::start();
        let (mirror, ()) = tokio::join!(Mirror::start(&client, ""), answer_list(&mut api));
        (mirror.unwrap(), api)
    }

    #[tokio::test(start_paused = true)]
    async fn a_failed_watch_resumes_without_a_list_and_the_copy_is_out_of_date_until_then() {
        let (mirror, mut api) = started().await;
        api.expect(WATCH).await.refuse(500);
        let resumed = api.expect(WATCH).await;
        assert!(!mirror.is_current());
        resumed.answer("");
        sleep(CATCH_UP / 2).await;
        assert!(!mirror.is_current());
        sleep(CATCH_UP).await;
        assert!(mirror.is_current());
    }

    #[tokio::test(start_paused = true)]
    async fn a_copy_stays_current_without_changes_but_not_without_answers() {
        let (mirror, mut api) = started().await;
        for _ in 0..3 {
            api.expect(WATCH).await.answer("");
            sleep(Duration::from_secs(WATCH_S.into())).await;
            assert!(mirror.is_current());
        }
        sleep(RENEWAL_MAX).await;
        assert!(!mirror.is_current());
    }

    #[tokio::test(start_paused = true)]
    async fn the_pause_between_failed_lists_grows() {
        let (client, mut api) = FakeApi::start();
        tokio::spawn(async move { Mirror::<Node>::start(&client, "").await });
        let began = Instant::now();
        for _ in 0..8 {
            api.expect(LIST).await.refuse(429);
        }
        assert!(began.elapsed() > Duration::from_secs(60));
    }

    #[tokio::test(start_paused = true)]
    async fn without_the_right_to_watch_lists_keep_the_copy_current() {
        let (mirror, mut api) = started().await;
        for _ in 0..2 * WATCH_S {
            api.expect(WATCH).await.refuse(403);
            answer_list(&mut api).await;
            assert!(mirror.is_current());
        }
    }
}
