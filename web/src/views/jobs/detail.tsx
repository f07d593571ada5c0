// One job, one task or component, or all of them. The view is the same while it is in the queue and after that.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { mayControl, userName } from "../../api/session";
import { count, duration, time } from "../../parts/format";
import { Card, Facts, Heading, Loaded } from "../../parts/layout";
import { Dependencies, NodeLinks } from "../../parts/links";
import { resourcesText } from "../../parts/resources";
import { link } from "../../parts/route";
import { MaintenancesOfJob } from "../nodes/maintenance-jobs";
import { JobActions } from "./actions";
import { ArrayUsage } from "./array-usage";
import { ACTIVE, JobState } from "./job";
import { Attempts, Members } from "./members";
import { Output } from "./output";
import { JobUsage } from "./usage";
import type { JobView, Member } from "./view";
import { Why } from "./why";

const TITLES = { job: "Job", array: "Array", heterogeneous: "Heterogeneous job" };

export function JobDetail({ name: id }: { name: string }) {
  const query = useQuery<JobView>(muster(["job", id], { limit: 1 }), "jobs");
  return (
    <>
      {!query.data && <Heading title={`Job ${id}`} />}
      <Loaded query={query}>{(view) => view.jobs[0] && <Job id={id} view={view} first={view.jobs[0]} />}</Loaded>
    </>
  );
}

function Job({ id, view, first }: { id: string; view: JobView; first: Member }) {
  const { kind, state, facts } = view;
  const states = Object.keys(view.counts);
  const isActive = states.some((it) => ACTIVE.includes(it)) || state === "COMPLETING";
  const isOwn = facts.user === userName();
  const mayCancel = mayControl(facts.user, facts.account);
  const hasRun = first.start_ms !== null;
  const object = `${kind === "array" ? "whole array" : "job"} ${id}`;
  return (
    <>
      <Heading title={`${TITLES[kind]} ${id}: ${facts.name}`} state={<JobState state={state} />}>
        {mayCancel && <JobActions {...{ id, object, states }} isHeld={facts.is_held} />}
        {isOwn && facts.is_batch && kind !== "heterogeneous" && (
          <a class="button" href={link("submit", { from: id })}>
            Edit and submit again
          </a>
        )}
      </Heading>
      {isActive && <MaintenancesOfJob id={id} />}
      <Why key={`${states.join()} ${first.reason}`} id={id} view={view} reason={first.reason} isActive={isActive} />
      {kind === "array" && <ArrayUsage key={state} {...{ id, isActive, mayCancel, isOwn }} />}
      {kind !== "job" && <Members id={id} view={view} />}
      {kind !== "array" && (hasRun || facts.restarts > 0) && facts.output && facts.output !== "/dev/null" && (
        <Output id={id} isActive={isActive && hasRun} isOwn={isOwn} hasErrors={facts.error_output !== null} />
      )}
      {kind === "job" && hasRun && (
        <JobUsage key={state} {...{ id, isActive, mayCancel }} isOwn={isOwn && facts.is_batch} />
      )}
      <Card title="Details">
        <Facts of={factsOf(view, first)} />
      </Card>
      <Attempts earlier={view.earlier_attempts} />
    </>
  );
}

function factsOf({ kind, facts, member_of }: JobView, first: Member) {
  const nodes = (list: string) => list && <NodeLinks list={list} />;
  const search = (view: string, key: string, value: string) =>
    value && <a href={link(view, { [key]: value })}>{value}</a>;
  const run = kind === "array" ? null : first;
  return {
    Name: facts.name,
    "Part of": member_of && <a href={link(["jobs", member_of])}>{member_of}</a>,
    User: search("jobs", "user", facts.user),
    Account: search("accounts", "search", facts.account),
    Partition: search("jobs", "partition", facts.partition),
    QOS: facts.qos,
    Nodes: nodes(facts.nodes),
    "Planned nodes": nodes(facts.planned_nodes),
    Requested: resourcesText(facts.requested),
    Allocated: resourcesText(facts.allocated),
    GPUs: !facts.requested.includes("gres/gpu") && facts.gpus,
    "GRES per node": facts.gres_per_node,
    Constraints: facts.constraints,
    Dependency: facts.dependency && <Dependencies text={facts.dependency} />,
    Licenses: facts.licenses,
    Reservation: facts.reservation,
    Comment: facts.comment,
    "Administrator's comment": facts.admin_comment,
    "Failed node": nodes(facts.failed_node),
    Command: facts.command,
    Directory: facts.directory,
    Output: facts.output,
    "Error output": facts.error_output,
    "Submit line": facts.submit_line,
    Priority: count(facts.priority),
    "Time limit": duration(facts.time_limit_s ?? Infinity),
    Submitted: time(facts.submit_ms / 1000),
    Started: time((run?.start_ms ?? 0) / 1000),
    Ended: time((run?.end_ms ?? 0) / 1000),
    "Exit code": run?.exit_code,
    Restarts: facts.restarts,
  };
}
