//! Trackable resources (`cpu=1,mem=100M,node=1,billing=1,gres/gpu=2`) and generic ones (`gpu:a100:2`).

mod gpu_bind;
mod gres;
mod list;
mod sign;
mod weights;

pub use gpu_bind::{GpuBind, GpuBindError};
pub use gres::{GPU, GRES_ITEMS_MAX, GresError, GresRequest, MPS, NodeGres, SHARD, is_part_of_gpu};
pub use list::{TRES_ITEMS_MAX, TresError, TresList, TresName, sorted_by_name};
pub use sign::split_sign;
pub use weights::TresWeights;
