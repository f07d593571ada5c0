//! `muster token create|list|revoke`.

use muster_channel::joining::JoinToken;
use muster_channel::tls::{Certificate, Role, Tls};
use muster_channel::{Home, Platform};
use muster_dialect::time::parse_seconds;
use muster_proto::durable::{CreateJoinToken, JoinRole, JoinTokenRow, RevokeJoinToken};
use muster_proto::join_token::{hash_of, id_of};
use muster_proto::wire::{JoinTokenList, ListJoinTokens, reply, request};
use serde_json::json;

use super::super::command_line::{Arguments, JSON, Subcommand, valued};
use super::super::table::aligned;
use super::super::{REPORTER, UNEXPECTED_ANSWER};
use super::report;
use crate::connect::{Reach, Site, block_on, local};

pub(in super::super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("token create", |it| report(run_create(it)))
        .about("node|controller", "print a command with which other hosts join. Run this on a controller")
        .options(&[
            valued(
                "ttl",
                "TIME",
                "how long the token is valid: 30 (minutes), 12:00:00, 7-0, or UNLIMITED for diskless nodes",
            ),
            valued("nodes", "NAMES", "let only these nodes join with the token"),
        ])
        .details(
            "\
A token for nodes and login hosts is valid for 24 hours by default, and one for controllers for 2 hours. A token
for controllers gives access to the key of the certificate authority (CA), so keep it secret.",
        ),
    Subcommand::new("token list", |it| report(list(it.json())))
        .about("", "list the tokens for muster join")
        .options(&[JSON]),
    Subcommand::new("token revoke", |it| report(revoke(it.operand())))
        .about("ID", "revoke a token. Hosts that have joined with it stay"),
];

const NODE_TTL_S: u64 = 24 * 3600;
const CONTROLLER_TTL_S: u64 = 2 * 3600;

/// The token that an operator asks for.
pub(super) struct Wish {
    role: JoinRole,
    /// 0: it never expires.
    pub(super) ttl_s: u64,
    nodes: String,
}

impl Wish {
    pub(super) fn of(role: JoinRole) -> Self {
        Self { role, ttl_s: if role == JoinRole::Node { NODE_TTL_S } else { CONTROLLER_TTL_S }, nodes: String::new() }
    }

    fn read(arguments: &Arguments<'_>) -> Result<Self, String> {
        let mut wish = Self::of(match arguments.operand() {
            "node" => JoinRole::Node,
            "controller" => JoinRole::Controller,
            other => return Err(format!("{other} is not a role: give node or controller")),
        });
        if let Some(time) = arguments.value("ttl") {
            let seconds = parse_seconds(time).ok().filter(|seconds| *seconds != Some(0));
            wish.ttl_s = seconds.ok_or_else(|| format!("--ttl {time}: not a time"))?.unwrap_or(0);
        }
        Ok(Self { nodes: arguments.value("nodes").unwrap_or_default().to_owned(), ..wish })
    }
}

fn run_create(arguments: &Arguments<'_>) -> Result<String, String> {
    let wish = Wish::read(arguments)?;
    Ok(format!("{}\n", join_line(&create(&Site::read().map_err(|why| why.to_string())?, &wish)?)))
}

fn list(json: bool) -> Result<String, String> {
    match ask(request::Body::ListJoinTokens(ListJoinTokens {}))? {
        reply::Body::JoinTokens(list) => Ok(if json { as_json(&list) } else { as_text(&list) }),
        _ => Err(UNEXPECTED_ANSWER.to_owned()),
    }
}

/// `id` may also be the token itself.
fn revoke(id: &str) -> Result<String, String> {
    let id = JoinToken::parse(id).map_or_else(|_| id.to_owned(), |token| id_of(&hash_of(&token.secret)));
    let text = format!("token {id} is revoked\n");
    ask(request::Body::RevokeJoinToken(RevokeJoinToken { id })).map(|_| text)
}

pub(super) fn ask(body: request::Body) -> Result<reply::Body, String> {
    let site = Site::read().map_err(|why| why.to_string())?;
    call(&site.reach(REPORTER).map_err(|why| why.to_string())?, body)
}

/// Makes the secret here, and sends only its hash. The connection shows the controller's certificate, if there is one.
pub(super) fn create(site: &Site, wish: &Wish) -> Result<JoinToken, String> {
    let (home, platform) = (Home::of_host(), Platform::real());
    let (mut reach, mut authority) = (site.reach(REPORTER).map_err(|why| why.to_string())?, None);
    if home.has_authority_of(&site.config.cluster_name) && crate::connect::wants_own_authority(site) {
        // Without a controller's certificate, the cluster refuses the request.
        if let Some(tls) = Tls::of_home(&home, Role::Replica, &platform).map_err(|why| why.to_string())? {
            let own = Certificate::read(&home.authority(Role::Replica), &home.owners(Role::Replica));
            authority = Some(own.map_err(|why| why.to_string())?.key);
            reach = site.reach_on(platform.clone().with_tls(Some(&tls)), REPORTER).map_err(|why| why.to_string())?;
        }
    }
    let secret = platform.random.id();
    let hash = hash_of(&secret).to_vec().into();
    let request = CreateJoinToken { hash, role: wish.role.into(), ttl_s: wish.ttl_s, nodes: wish.nodes.clone() };
    call(&reach, request::Body::CreateJoinToken(request))?;
    Ok(JoinToken { secret, authority, controllers: reach.client.controllers().to_vec() })
}

/// The brackets of an IPv6 address need quotes in a shell.
pub(super) fn join_line(token: &JoinToken) -> String {
    let text = token.reveal();
    if text.contains('[') { format!("muster join '{text}'") } else { format!("muster join {text}") }
}

fn call(reach: &Reach, body: request::Body) -> Result<reply::Body, String> {
    block_on(reach.client.call(body)).map_err(|why| why.to_string())
}

pub(super) fn role(role: JoinRole) -> &'static str {
    match role {
        JoinRole::Node => "node",
        JoinRole::Controller => "controller",
    }
}

fn as_text(list: &JoinTokenList) -> String {
    let mut rows = vec![["ID", "ROLE", "CREATED", "EXPIRES", "USES", "NODES"].map(str::to_owned).to_vec()];
    for token in &list.tokens {
        let expires = match token.expires_ms {
            0 => "never".to_owned(),
            ms if ms <= list.now_ms => "expired".to_owned(),
            ms => local(ms),
        };
        let (created, uses) = (local(token.created_ms), token.uses.to_string());
        rows.push(vec![token.id.clone(), role(token.role()).to_owned(), created, expires, uses, token.nodes.clone()]);
    }
    aligned(&rows)
}

fn as_json(list: &JoinTokenList) -> String {
    let row = |token: &JoinTokenRow| {
        let expires = (token.expires_ms != 0).then_some(token.expires_ms / 1000);
        json!({"id": token.id, "role": role(token.role()), "created": token.created_ms / 1000, "expires": expires,
               "uses": token.uses, "nodes": token.nodes})
    };
    format!("{:#}\n", json!({"tokens": list.tokens.iter().map(row).collect::<Vec<_>>()}))
}
