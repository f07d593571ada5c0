//! Starts libpmix, and tells it about the step.

use std::io;
use std::path::Path;

use super::abi::Value::{self, Flag, List, Number, Rank, Short, Text};
use super::abi::{Infos, LOST_CONNECTION, Proc, fixed};
use super::host;
use super::library::Library;
use crate::mpi_server::report::Variables;
use crate::mpi_server::srun::ToSrun;
use crate::mpi_server::world::{World, list};
use crate::step_protocol::confinement::PmixSettings;

type Attributes = Vec<(&'static str, Value)>;

/// Choices of the user on which server and tasks have to agree.
const SHARED_SETTINGS: [&str; 2] = ["PMIX_MCA_gds", "PMIX_MCA_psec"];

/// Returns the variables of each task. The process must have one thread.
pub(in crate::mpi_server) fn start(
    world: &World,
    directory: &Path,
    settings: &PmixSettings,
    environment: &Variables,
    to_srun: ToSrun,
) -> io::Result<(Library, Vec<Variables>)> {
    let pairs = settings.variables.iter().filter_map(|pair| pair.split_once('='));
    let of_site: Variables = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
    configure(&of_site, environment);
    let library = Library::load()?;
    let directory = || Text(directory.to_string_lossy().into_owned());
    let job = Proc { namespace: fixed(&format!("slurm.pmix.{}", world.name)), rank: 0 };
    let mut of_server = vec![("pmix.srvr.tmpdir", directory()), ("pmix.sys.tmpdir", directory())];
    of_server.extend(of_node(world, world.node));
    library.init(host::install(world, job, to_srun), &Infos::new(of_server))?;
    library.watch(LOST_CONNECTION, host::on_lost_connection)?;
    let mut attributes =
        vec![("pmix.tmpdir", directory()), ("pmix.nsdir", directory()), ("pmix.tdir.rmclean", Flag(true))];
    attributes.extend(of_job(world).into_iter().chain(maps(&library, world)?).chain(of_ranks(world)));
    library.register_job(&job, world.ranks.len(), &Infos::new(attributes))?;
    let mut variables = Vec::new();
    for &rank in &world.ranks {
        let mut of_task = of_site.clone();
        of_task.extend(library.register_task(&Proc { rank, ..job })?);
        variables.push(of_task);
    }
    let timeout_s = settings.timeout_s;
    if timeout_s != 0 {
        std::thread::Builder::new().spawn(move || host::timeout_loop(timeout_s))?;
    }
    Ok((library, variables))
}

fn configure(of_site: &Variables, environment: &Variables) {
    // Maps stay text, which they are not if compressed. The plug-ins of hwloc would probe displays and GPUs, slowly.
    let own = [("PMIX_MCA_preg", "^compress"), ("HWLOC_PLUGINS_PATH", "")];
    let shared = SHARED_SETTINGS
        .into_iter()
        .filter_map(|name| Some((name, of_site.get(name).or(environment.get(name))?.as_str())));
    // SAFETY: this process has one thread.
    own.into_iter().chain(shared).for_each(|(name, value)| unsafe { std::env::set_var(name, value) });
}

fn of_job(world: &World) -> Attributes {
    let (size, local_size) = (world.size(), world.ranks.len() as u32);
    vec![
        ("pmix.jobid", Text(world.name.clone())),
        ("pmix.univ.size", Number(size)),
        ("pmix.job.size", Number(size)),
        ("pmix.max.size", Number(size)),
        ("pmix.app.size", Number(size)),
        ("pmix.job.napps", Number(1)),
        ("pmix.aldr", Rank(0)),
        ("pmix.local.size", Number(local_size)),
        ("pmix.node.size", Number(local_size)),
        ("pmix.lpeers", Text(list(&world.ranks))),
        ("pmix.lldr", Rank(world.ranks[0])),
        ("pmix.anlmap", Text(world.mapping())),
    ]
}

fn maps(library: &Library, world: &World) -> io::Result<Attributes> {
    let ranks: Vec<String> = world.ranks_by_node().iter().map(|ranks| list(ranks)).collect();
    Ok(vec![
        ("pmix.nmap", Text(library.map("PMIx_generate_regex", &world.nodes.join(","))?)),
        ("pmix.pmap", Text(library.map("PMIx_generate_ppn", &ranks.join(";"))?)),
    ])
}

fn of_ranks(world: &World) -> Attributes {
    let mut all = Vec::new();
    for (node, ranks) in (0..).zip(world.ranks_by_node()) {
        for (local, rank) in (0..=u16::MAX).zip(ranks) {
            // The rank has to come first.
            let mut attributes =
                vec![("pmix.rank", Rank(rank)), ("pmix.grank", Rank(rank)), ("pmix.apprank", Rank(rank))];
            attributes.extend([("pmix.appnum", Number(0)), ("pmix.lrank", Short(local)), ("pmix.nrank", Short(local))]);
            attributes.extend(of_node(world, node));
            all.push(("pmix.pdata", List(attributes)));
        }
    }
    all
}

fn of_node(world: &World, node: u32) -> Attributes {
    vec![("pmix.hname", Text(world.nodes[node as usize].clone())), ("pmix.nodeid", Number(node))]
}
