//! `/muster/v1/session`: the login of the web page (docs/internals/clients.md#rest-and-the-web-ui).

use axum::http::header;
use muster_fields::Problem;
use muster_proto::durable::AdminLevel;
use muster_proto::wire::WebToken;
use schemars::JsonSchema;
use serde::Serialize;

use super::answer::Answer;
use super::call::{RestCall, invalid_query, problem_of};
use super::credential::cookie;
use super::operation::{Operation, operation};
use crate::auth::Login;
use crate::context::{ControllerContext, WebAddress, web_addresses};

/// Lifespan of a standby token.
const STANDBY_S: u64 = 600;

const LOG_IN: Operation =
    operation!(POST "muster/session" log_in, "Log in, with the code from `muster web` as the token")
        .own_answer::<Session>();

pub(super) static OPERATIONS: &[Operation] = &[
    operation!(GET "muster/session" read, "Read who you are, and where the controllers are").own_answer::<Session>(),
    LOG_IN,
    operation!(DELETE "muster/session" log_out, "Remove the cookie of a login"),
];

#[derive(Serialize, JsonSchema)]
struct Session {
    user: String,
    /// The user's home directory.
    home: String,
    /// On a trial cluster: the folder of the commands, which a job needs on its PATH.
    commands_dir: Option<String>,
    /// user, operator or administrator.
    role: &'static str,
    /// What the user may do with the things of others.
    may: Rights,
    cluster: String,
    /// The controller that answers.
    controller: String,
    controllers: Vec<WebAddress>,
    /// The clusters of clusters.conf that have a web page.
    other_clusters: Vec<OtherCluster>,
    /// A token of ten minutes for the other controllers, which do not get the cookie. Only for a login.
    standby_token: Option<String>,
    /// The end of the login, in seconds since the epoch.
    expires: Option<u64>,
}

/// Another cluster of the site. It needs a login of its own.
#[derive(Serialize, JsonSchema)]
struct OtherCluster {
    name: String,
    /// The address of its web page.
    url: String,
}

/// It says what a page should offer. Each request is checked by itself.
#[derive(Serialize, JsonSchema)]
struct Rights {
    /// Hold, release, requeue and cancel every job.
    manage_jobs: bool,
    /// The accounts for whose jobs the user may do the same, as their coordinator.
    manage_jobs_of: Vec<String>,
    /// Drain, resume and reboot nodes, set them down, and confirm that they are dead.
    manage_nodes: bool,
    /// Root and SlurmUser: fences, the configuration, the leadership, and the scripts and running steps of all jobs.
    manage_cluster: bool,
}

/// For the operation that logs in, the code of a link becomes the token of its login.
pub(super) fn redeem(controller: &ControllerContext, operation: &Operation, token: WebToken) -> WebToken {
    if (operation.method, operation.path) != (LOG_IN.method, LOG_IN.path) {
        return token;
    }
    let of_login =
        login_of(controller, &token).and_then(|it| controller.auth.web_tokens.rules().login_token(&it, it.end_s));
    of_login.map_or(token, |token| WebToken { token, user: String::new() })
}

async fn read(call: &mut RestCall) -> Result<Answer, Problem> {
    let (controller, login) = (&call.controller, login_of(&call.controller, &call.token));
    let user =
        controller.users.by_name(&call.user).await.map_err(|why| problem_of(why.into(), "Unable to find the user"))?;
    let may = Rights::of(call);
    let standby = |login| controller.auth.web_tokens.rules().login_token(login, now_s(controller) + STANDBY_S);
    Ok(Answer::own(&Session {
        user: call.user.clone(),
        home: user.map(|user| user.home).unwrap_or_default(),
        commands_dir: super::muster::commands_dir(),
        role: may.role(),
        may,
        cluster: controller.cluster().to_owned(),
        controller: controller.name().to_owned(),
        controllers: web_addresses(controller),
        other_clusters: other_clusters(controller),
        standby_token: login.as_ref().and_then(standby),
        expires: login.as_ref().map(|login| login.end_s),
    }))
}

fn other_clusters(controller: &ControllerContext) -> Vec<OtherCluster> {
    let listed = controller.with_config(muster_dialect::conf::Config::other_clusters).into_iter();
    listed.filter(|it| !it.web.is_empty()).map(|it| OtherCluster { name: it.name, url: it.web }).collect()
}

async fn log_in(call: &mut RestCall) -> Result<Answer, Problem> {
    let login = login_of(&call.controller, &call.token);
    let login =
        login.ok_or_else(|| invalid_query("A login needs the code in a link of \"muster web\"", "Authorization"))?;
    let answer = read(call).await?;
    Ok(with_cookie(call, answer, &call.token.token, login.end_s.saturating_sub(now_s(&call.controller))))
}

async fn log_out(call: &mut RestCall) -> Result<Answer, Problem> {
    Ok(with_cookie(call, Answer::new(|_| {}), "", 0))
}

/// `Origin` says what the browser uses, also behind a proxy.
fn with_cookie(call: &RestCall, answer: Answer, token: &str, lifespan_s: u64) -> Answer {
    let is_https = call.header("origin").is_some_and(|origin| origin.starts_with("https:"));
    answer.header(header::SET_COOKIE, &cookie(call.controller.cluster(), token, lifespan_s, is_https))
}

impl Rights {
    fn of(call: &RestCall) -> Self {
        let accounting = call.controller.member().map(|it| it.local.read(|cluster| cluster.accounting.clone()));
        let level = accounting.as_ref().map(|it| it.admin_level(&call.user));
        let is_root = call.controller.auth.administrators.is_admin(call.uid);
        Self {
            manage_jobs: is_root || level >= Some(AdminLevel::Operator),
            manage_jobs_of: accounting.iter().flat_map(|it| it.coordinated(&call.user)).collect(),
            manage_nodes: is_root || level > Some(AdminLevel::Operator),
            manage_cluster: is_root,
        }
    }

    fn role(&self) -> &'static str {
        match (self.manage_nodes, self.manage_jobs) {
            (true, _) => "administrator",
            (false, true) => "operator",
            (false, false) => "user",
        }
    }
}

fn login_of(controller: &ControllerContext, token: &WebToken) -> Option<Login> {
    controller.auth.web_tokens.rules().login_of(&token.token, now_s(controller))
}

fn now_s(controller: &ControllerContext) -> u64 {
    (controller.platform.wall_ms)() / 1_000
}
