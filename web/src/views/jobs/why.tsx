// Why a job waits or how it has ended, and the changes with which it would start now.
import { request } from "../../api/connection";
import { muster, slurm } from "../../api/paths";
import { useQuery } from "../../api/query";
import { mayControl } from "../../api/session";
import { Action } from "../../parts/action";
import { duration, now, time } from "../../parts/format";
import { Card, Facts, Failure, Loaded } from "../../parts/layout";
import { type Mention, Sentence } from "../../parts/links";
import type { JobView } from "./view";

interface Change {
  time_limit_minutes: number | null;
  nodes: number | null;
  tasks: number | null;
  partition: string | null;
  tres_per_job: string | null;
  tres_per_node: string | null;
  tres_per_task: string | null;
}

interface Explanation {
  causes: string[];
  mentions: Mention[];
  jobs_ahead: number;
  start_ms: number | null;
  start_is_planned: boolean;
  would_start_now_with: string[];
  changes: Change[];
}

interface WhyProps {
  id: string;
  view: JobView;
  reason: string;
  isActive: boolean;
}

export function Why({ id, view, reason, isActive }: WhyProps) {
  const isWaiting = "PENDING" in view.counts;
  const query = useQuery<Explanation>(muster(["job", id, "why"]), isActive ? "often" : "seldom");
  if (!isWaiting) {
    if (!query.data?.causes.length) return <Failure error={query.error} />;
    return (
      <Card title="What happened">
        <Ending {...query.data} />
      </Card>
    );
  }
  const start = (unixS: number) => `${time(unixS)}, in ${duration(unixS - now.peek())}`;
  const mayApply = mayControl(view.facts.user, view.facts.account);
  return (
    <Card title="Why it waits" aside={reason}>
      <Loaded query={query}>
        {(why) => (
          <>
            <Causes {...why} />
            <Facts
              of={{
                [why.start_is_planned ? "Planned start" : "Expected start"]: why.start_ms
                  ? start(why.start_ms / 1000)
                  : "Not known",
                "Jobs ahead": why.jobs_ahead,
              }}
            />
            {why.would_start_now_with.map((text, at) => (
              <Remedy text={text} change={mayApply ? why.changes[at] : undefined} />
            ))}
          </>
        )}
      </Loaded>
    </Card>
  );
}

/** The first sentence is the cause, and the others say what followed. */
const Ending = ({ causes, mentions }: Explanation) => (
  <>
    {causes.map((cause, at) => (
      <p class={at ? "note grey" : "note amber cause"}>
        <Sentence text={cause} mentions={mentions} />
      </p>
    ))}
  </>
);

const Causes = ({ causes, mentions }: Explanation) => (
  <>
    {causes.map((cause) => (
      <p class="note amber">
        <Sentence text={cause} mentions={mentions} />
      </p>
    ))}
  </>
);

/** `text` is the change in words, and then its command. */
function Remedy({ text, change }: { text: string; change?: Change }) {
  const [words = "", command = ""] = text.split(": ");
  // Of an array, the command names only the tasks that wait.
  const id = /JobId=(\S+)/.exec(command)?.[1] ?? "";
  const apply = ({ time_limit_minutes, nodes, ...others }: Change) => {
    const values = Object.entries({
      time_limit: time_limit_minutes,
      minimum_nodes: nodes,
      maximum_nodes: nodes,
      ...others,
    });
    return request("POST", slurm(["job", id]), Object.fromEntries(values.filter(([, value]) => value !== null)));
  };
  return (
    <div class="note blue row">
      It would start now with {words}.
      <span class="end">
        {change && (
          <Action verb="Apply" object={words} run={() => apply(change)}>
            This changes job {id}. Its script stays as it is, so it has to suit the new values.
            <pre>{command}</pre>
          </Action>
        )}
      </span>
    </div>
  );
}
