//! A copy of some objects of the API server, which a watch keeps up to date.

use std::fmt::Debug;
use std::hash::Hash;
use std::time::Duration;

use anyhow::Result;
use futures::TryStreamExt;
use kube::runtime::reflector::{Store, store};
use kube::runtime::{WatchStreamExt, watcher};
use kube::{Api, Resource};
use serde::de::DeserializeOwned;

use crate::round::report;

/// A watch is renewed before the client would take its silence for a dead connection.
const WATCH_S: u32 = 50;
/// After an error. Without the right to watch, this is the pause between two lists.
const LIST_AGAIN: Duration = Duration::from_secs(1);

/// Returns when the first list is complete. `fields` selects the objects.
pub async fn mirror<K>(api: Api<K>, fields: &str) -> Result<Store<K>>
where
    K: Resource<DynamicType: Clone + Default + Eq + Hash + Send + Sync>
        + Clone
        + Debug
        + DeserializeOwned
        + Send
        + Sync
        + 'static,
{
    let (reader, mut writer) = store();
    let config = watcher::Config::default().fields(fields).timeout(WATCH_S);
    tokio::spawn(async move {
        loop {
            let events = watcher(api.clone(), config.clone()).modify(|object| object.meta_mut().managed_fields = None);
            let followed = events.try_for_each(|event| {
                writer.apply_watcher_event(&event);
                std::future::ready(Ok(()))
            });
            if let Err(why) = followed.await {
                report(format!("watching {}", api.resource_url()), &why.into());
            }
            tokio::time::sleep(LIST_AGAIN).await;
        }
    });
    reader.wait_until_ready().await?;
    Ok(reader)
}
