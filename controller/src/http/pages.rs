//! The pages, and their place beside the gRPC services.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderMap, HeaderName, StatusCode, Version, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use bytes::Bytes;
use tonic::Status;
use tonic::service::Routes;

use super::coalescing::Coalescer;
use super::figures::Figures;
use super::site::{PAGES, SitePages};
use super::{health, page, privacy};
use crate::context::ControllerContext;

const TEXT: &str = "text/plain; charset=utf-8";

type Answer = (StatusCode, [(HeaderName, &'static str); 1], Bytes);

struct Shared {
    controller: Arc<ControllerContext>,
    metrics: Coalescer<Answer>,
    ready: Coalescer<Answer>,
    site: SitePages,
}

/// Adds the pages to `routes`.
pub(crate) fn add_pages(routes: Routes, controller: Arc<ControllerContext>) -> Routes {
    let (metrics_page, ready, site) = Default::default();
    let shared = Arc::new(Shared { controller, metrics: metrics_page, ready, site });
    let pages: Router = Router::new()
        .route("/metrics", get(metrics))
        .route("/metrics/{page}", get(site_metrics))
        .route("/healthz", get(healthz))
        .route("/readyz", get(readyz))
        .with_state(shared);
    Routes::from(routes.into_axum_router().merge(pages).fallback(not_found))
}

/// gRPC clients get the status for unknown methods, browsers get 404.
async fn not_found(request: Request) -> Response {
    if request.version() == Version::HTTP_2 {
        return Status::unimplemented("").into_http();
    }
    (StatusCode::NOT_FOUND, "not found: there are /metrics, /healthz and /readyz\n").into_response()
}

async fn metrics(State(shared): State<Arc<Shared>>, headers: HeaderMap) -> Answer {
    if let Err((status, why)) = privacy::check_reader(&shared.controller, &headers).await {
        return (status, [(header::CONTENT_TYPE, TEXT)], why.into());
    }
    shared.metrics.get(async { figures(&shared.controller) }).await
}

fn figures(controller: &ControllerContext) -> Answer {
    match page::encode(Figures::take(controller)) {
        Ok(text) => (StatusCode::OK, [(header::CONTENT_TYPE, page::CONTENT_TYPE)], text.into()),
        Err(why) => (StatusCode::INTERNAL_SERVER_ERROR, [(header::CONTENT_TYPE, TEXT)], format!("{why}\n").into()),
    }
}

async fn site_metrics(State(shared): State<Arc<Shared>>, Path(name): Path<String>, headers: HeaderMap) -> Answer {
    let Some(page) = PAGES.iter().position(|page| *page == name) else {
        let text = format!("not found: below /metrics/ there are {}\n", PAGES.join(", "));
        return (StatusCode::NOT_FOUND, [(header::CONTENT_TYPE, TEXT)], text.into());
    };
    if let Err((status, why)) = privacy::check_reader_of_names(&shared.controller, &headers).await {
        return (status, [(header::CONTENT_TYPE, TEXT)], why.into());
    }
    (StatusCode::OK, [(header::CONTENT_TYPE, page::CONTENT_TYPE)], shared.site.get(&shared.controller, page).await)
}

/// The same two checks for the port of the REST API, where a load balancer looks by default.
#[derive(Default)]
pub(crate) struct HealthPages(Coalescer<Answer>);

impl HealthPages {
    /// `None`: the path is another one.
    pub(crate) async fn get(&self, controller: &ControllerContext, path: &str) -> Option<Response> {
        let found = match path {
            "/healthz" => answer(health::lives(controller)),
            "/readyz" => self.0.get(async { answer(health::serves(controller).await) }).await,
            _ => return None,
        };
        Some(found.into_response())
    }
}

async fn healthz(State(shared): State<Arc<Shared>>) -> Answer {
    answer(health::lives(&shared.controller))
}

async fn readyz(State(shared): State<Arc<Shared>>) -> Answer {
    shared.ready.get(async { answer(health::serves(&shared.controller).await) }).await
}

fn answer(found: Result<String, String>) -> Answer {
    let (code, text) = match found {
        Ok(text) => (StatusCode::OK, text),
        Err(text) => (StatusCode::SERVICE_UNAVAILABLE, text),
    };
    (code, [(header::CONTENT_TYPE, TEXT)], (text + "\n").into())
}
