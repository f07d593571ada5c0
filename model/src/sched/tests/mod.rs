//! Whole plans: where jobs start, and the reasons of the others.

mod applied;
mod backfill;
mod blocks;
mod choice;
mod contended;
mod followed;
mod placement;
mod properties;
mod reasons;
mod remedies;
mod reservations;
mod unequal_nodes;
