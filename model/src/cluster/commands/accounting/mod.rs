//! `ChangeAccounting`: everything that sacctmgr changes.
//!
//! The changes are made on a copy, which then takes the place of the original. So all of them are carried out, or none,
//! and sacctmgr can ask what a change would do.

mod accounts;
mod advance;
mod columns;
mod coordinators;
mod delete;
mod draft;
mod heirs;
mod jobs;
mod qos;
mod resources;
mod settings;
mod transactions;
mod users;

pub use draft::EFFECTS_MAX;
