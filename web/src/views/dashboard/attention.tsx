// What an operator should look at now, the most urgent first.
import { messageOf } from "../../api/answer";
import { muster } from "../../api/paths";
import { type Query, useQuery } from "../../api/query";
import { may, userName } from "../../api/session";
import { duration, plural } from "../../parts/format";
import { Badge, Empty, Loaded } from "../../parts/layout";
import { groupBy } from "../../parts/lists";
import { link } from "../../parts/route";
import type { Tone } from "../../parts/theme";
import { problemsOf, useStatus } from "../cluster/controllers";
import type { Fencing } from "../cluster/fences";
import { FAILURES } from "../jobs/job";
import type { IdleGpuList } from "../nodes/idle-gpus";
import { allocatedGpus, CONDITIONS, type Node } from "../nodes/node";
import type { QueueCounts } from "./counts";
import type { Ended } from "./ended";

interface Finding {
  tone: Tone;
  kind: string;
  text: string;
  href: string;
}

const REASONS_MAX = 3;
/** A healthy job may leave its GPUs idle for a shorter time, for example while it loads data. */
const LONG_IDLE_S = 600;

export function Attention({ nodes, counts, ended }: { nodes?: Node[]; counts?: QueueCounts; ended: Ended }) {
  const status = useStatus();
  const fences = useQuery<Fencing>(may("manage_cluster") && muster("fences"), "often").data?.fences ?? [];
  const hasAllocatedGpus = nodes?.some((node) => allocatedGpus(node) > 0) ?? false;
  const gpus = useQuery<IdleGpuList>(hasAllocatedGpus && muster("idle-gpus", { limit: 1 }), "samples");
  const findings = [
    ...(status.data ? problemsOf(status.data) : []).map((text): Finding => ({
      tone: "red",
      kind: "cluster",
      text,
      href: "#/controllers",
    })),
    ...fences.map((it): Finding => ({ tone: "red", kind: "fence", text: `${it.node}: ${it.state}`, href: "#/fences" })),
    ...lostFindings(nodes ?? []),
    ...nodeFindings(nodes ?? []),
    ...gpuFindings(gpus),
    ...jobFindings(counts?.reasons ?? []),
    ...failureFindings(ended),
  ];
  return (
    <Loaded query={status}>
      {() =>
        findings.length ? (
          <div class="pairs">
            {findings.map(({ tone, kind, text, href }) => (
              <>
                <Badge tone={tone} text={kind} />
                <a href={href}>{text}</a>
              </>
            ))}
          </div>
        ) : (
          nodes &&
          counts &&
          ended.isLoaded &&
          (!hasAllocatedGpus || gpus.data) && <Empty>Nothing needs attention.</Empty>
        )
      }
    </Loaded>
  );
}

/** A node that is down keeps its jobs until it is proven to be off. */
function lostFindings(nodes: Node[]): Finding[] {
  const lost = nodes.filter((node) => node.is_lost);
  const finding = (who: string, href: string): Finding => ({
    tone: "red",
    kind: "lost",
    text: `Jobs wait for proof that ${who} off`,
    href,
  });
  if (lost.length > REASONS_MAX)
    return [finding(`${lost.length} nodes are`, link("nodes", { by: "table", state: "down" }))];
  return lost.map(({ name }) => finding(`${name} is`, link(["nodes", name])));
}

function nodeFindings(nodes: Node[]): Finding[] {
  const groups = groupBy(nodes, (node) => [node.condition]);
  return CONDITIONS.filter(({ tone }) => tone === "red" || tone === "amber").flatMap(({ name, tone }) => {
    const all = groups.get(name) ?? [];
    const finding = (reason: string, members: Node[]) => {
      const who = members.length === 1 ? members[0]?.name : plural(members.length, "node");
      return {
        tone,
        kind: name,
        text: `${who}${reason && ": "}${reason}`,
        href: link("nodes", { by: "table", state: name }),
      };
    };
    const reasons = [...groupBy(all, (node) => [node.reason])];
    return reasons.length > REASONS_MAX
      ? finding(plural(reasons.length, "reason"), all)
      : reasons.map((it) => finding(...it));
  });
}

function gpuFindings({ data, error }: Query<IdleGpuList>): Finding[] {
  const href = "#/waste";
  if (error) return [{ tone: "grey", kind: "unknown", text: "Load of the allocated GPUs", href }];
  if (!data) return [];
  const findings: Finding[] = [];
  const [longest] = data.gpus;
  if (longest) {
    const text = `${plural(data.idle_gpus, "allocated GPU")}, for up to ${duration(longest.idle_s)}`;
    findings.push({ tone: longest.idle_s >= LONG_IDLE_S ? "amber" : "grey", kind: "idle", text, href });
  }
  if (data.unknown_gpus) {
    const text = `Load of ${plural(data.unknown_gpus, "allocated GPU")}`;
    findings.push({ tone: "grey", kind: "unknown", text, href });
  }
  return findings;
}

function jobFindings(reasons: QueueCounts["reasons"]): Finding[] {
  return reasons
    .filter((it) => it.stuck_jobs)
    .map(({ reason, stuck_jobs }): Finding => ({
      tone: "amber",
      kind: "stuck",
      text: `${plural(stuck_jobs, "job")}: ${reason}`,
      href: link("jobs", { reason }),
    }));
}

function failureFindings({ ownFailures, allFailures, error }: Ended): Finding[] {
  if (error) return [{ tone: "grey", kind: "unknown", text: `Failed jobs: ${messageOf(error)}`, href: "#/history" }];
  const finding = (jobs: number, words: string, filters: Record<string, string>): Finding[] => {
    const href = link("history", { state: FAILURES.join("|"), ...filters });
    return jobs ? [{ tone: "grey", kind: "failed", text: `${plural(jobs, "run")} ${words}`, href }] : [];
  };
  return [
    ...finding(ownFailures, "of yours in the last 24 hours", { user: userName() }),
    ...finding(allFailures, "in the last hour", { days: "hour" }),
  ];
}
