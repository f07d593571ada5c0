//! The parts of the cluster that rarely change, for the scheduler and for submit: nodes, node
//! types, partitions, selection rules.

mod awaited;
mod by_type;
mod difference;
mod extras;
mod gpu_defaults;
mod het_priority;
mod host_functions;
mod memo;
mod node_types;
mod nodes_and_partitions;
mod power;
mod priority_rules;
mod topology;

pub use awaited::Awaited;
pub(crate) use by_type::{ByType, TypeFilter};
pub(crate) use difference::InventoryDifference;
pub(crate) use extras::Extras;
pub use gpu_defaults::GpuDefaults;
pub use het_priority::HetPriority;
pub use node_types::NodeType;
pub use nodes_and_partitions::{Inventory, InventoryNode, InventoryPartition, MemorySetting, Select, Unit};
pub(crate) use power::selected_nodes;
pub use power::{Budget, NodePower, PowerRules};
pub use priority_rules::PriorityRules;
pub use topology::Topology;
