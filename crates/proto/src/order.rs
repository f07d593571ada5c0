//! Orders in logs.

use crate::wire::{Order, order::Body};

impl Order {
    /// What it orders, without its contents: they have scripts and environments.
    pub fn kind(&self) -> &'static str {
        match &self.body {
            Some(Body::PrepareAttempt(_)) => "PrepareAttempt",
            Some(Body::LaunchStep(_)) => "LaunchStep",
            Some(Body::SignalTasks(_)) => "SignalTasks",
            Some(Body::EndStep(_)) => "EndStep",
            Some(Body::LimitStep(_)) => "LimitStep",
            Some(Body::EndAttempt(_)) => "EndAttempt",
            Some(Body::UpdateAttempt(_)) => "UpdateAttempt",
            Some(Body::RebootNode(_)) => "RebootNode",
            Some(Body::RunHelpers(_)) => "RunHelpers",
            Some(Body::Forget(_)) => "Forget",
            None => "unknown",
        }
    }
}
