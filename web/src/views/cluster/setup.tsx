// A form that writes a first slurm.conf. The controller's parser checks it. Nothing is put in force.
import { useEffect, useState } from "preact/hooks";
import { request } from "../../api/connection";
import { muster } from "../../api/paths";
import type { Query } from "../../api/query";
import { download } from "../../parts/export";
import { Field, type Values, valuesOf } from "../../parts/form";
import { plural } from "../../parts/format";
import { Card, Heading, Loaded } from "../../parts/layout";

interface Verdict {
  valid: boolean;
  nodes: number;
  partitions: number;
  diagnostics: { severity: string; line: number; message: string }[];
}

const TYPING_PAUSE_MS = 300;
const FIELDS = [
  { name: "cluster", label: "Cluster name", defaultValue: "cluster" },
  { name: "controllers", label: "Controllers (1, 3 or 5)", defaultValue: "ctl1, ctl2, ctl3" },
  { name: "nodes", label: "Nodes", defaultValue: "n[01-16]" },
  { name: "sockets", label: "Sockets", defaultValue: "2" },
  { name: "cores", label: "Cores per socket", defaultValue: "16" },
  { name: "threads", label: "Threads per core", defaultValue: "1" },
  { name: "memory", label: "MiB per node", defaultValue: "128000" },
  { name: "cpuMemory", label: "Default MiB per CPU", defaultValue: "2000" },
  { name: "gpus", label: "GPUs per node", defaultValue: "0" },
  { name: "partition", label: "Partition", defaultValue: "main" },
  { name: "time", label: "Longest job", defaultValue: "2-00:00:00" },
];
const DEFAULTS: Values = {
  cgroups: "on",
  web: "on",
  ...Object.fromEntries(FIELDS.map((it) => [it.name, it.defaultValue])),
};

export function Setup() {
  const [text, setText] = useState(slurmConf(DEFAULTS));
  const verdict = useVerdict(text);
  const save = (
    <button class="primary blue" disabled={!verdict.data?.valid} onClick={() => download("slurm.conf", text)}>
      Download
    </button>
  );
  return (
    <>
      <Heading title="New slurm.conf">{save}</Heading>
      <div class="columns reversed">
        <Card title="The new cluster" aside="This cluster does not change">
          <form class="stack" onInput={(event) => setText(slurmConf(valuesOf(event.currentTarget)))}>
            <div class="fields">
              {FIELDS.map((field) => (
                <Field {...field} />
              ))}
            </div>
            <Field label="Confine jobs with cgroups" name="cgroups" type="checkbox" defaultChecked />
            <Field label="Enforce accounts, limits and fair share" name="accounts" type="checkbox" />
            <Field label="Serve the REST API and this page" name="web" type="checkbox" defaultChecked />
          </form>
        </Card>
        <Card title="slurm.conf" aside="A change in the form replaces your edits">
          <textarea
            aria-label="Text of the file"
            rows={24}
            spellcheck={false}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
          <div class="stack" aria-live="polite">
            <Loaded query={verdict}>{(it) => <Findings {...it} />}</Loaded>
          </div>
        </Card>
      </div>
    </>
  );
}

function Findings({ valid, nodes, partitions, diagnostics }: Verdict) {
  return (
    <>
      {valid && (
        <p class="note green">
          Valid: {plural(nodes, "node")} in {plural(partitions, "partition")}.
        </p>
      )}
      {diagnostics.map(({ severity, line, message }) => (
        <p class={`note ${severity === "error" ? "red" : "amber"}`}>
          {line > 0 && `Line ${line}: `}
          {severity}: {message}
        </p>
      ))}
    </>
  );
}

/** Empty until this very text has been checked. */
function useVerdict(text: string): Query<Verdict> {
  const [verdict, setVerdict] = useState<Query<Verdict> & { text?: string }>({});
  useEffect(() => {
    let isCurrent = true;
    const show = (result: Query<Verdict>) => isCurrent && setVerdict({ ...result, text });
    const check = () =>
      request<Verdict>("POST", muster("config/check"), { text }).then(
        (data) => show({ data }),
        (error: unknown) => show({ error }),
      );
    setTimeout(() => isCurrent && void check(), TYPING_PAUSE_MS);
    return () => (isCurrent = false);
  }, [text]);
  return verdict.text === text ? verdict : {};
}

function slurmConf(values: Values) {
  const { cluster = "", controllers = "", nodes = "", partition = "", time = "INFINITE", gpus = "0" } = values;
  const { sockets = 1, cores = 1, threads = 1, memory = "", cpuMemory = "" } = values;
  const hardware = `Sockets=${sockets} CoresPerSocket=${cores} ThreadsPerCore=${threads} RealMemory=${memory}`;
  const hosts = (controllers.match(/[^,\s]+/g) ?? []).map((host) => `SlurmctldHost=${host}`);
  const hasGpus = gpus !== "0";
  const sections = [
    [`ClusterName=${cluster}`, ...hosts, "SlurmUser=slurm", "StateSaveLocation=/var/lib/muster/state"],
    ["SelectType=select/cons_tres", "SelectTypeParameters=CR_Core_Memory", `DefMemPerCPU=${cpuMemory}`],
    values.cgroups
      ? ["ProctrackType=proctrack/cgroup", "TaskPlugin=task/affinity,task/cgroup"]
      : ["ProctrackType=proctrack/linuxproc"],
    values.accounts && [
      "AccountingStorageType=accounting_storage/slurmdbd",
      "AccountingStorageEnforce=associations,limits,qos",
      "PriorityType=priority/multifactor",
      "PriorityWeightFairshare=10000",
    ],
    !values.web && ["SlurmctldParameters=muster_rest_port=none"],
    hasGpus && ["# The nodes also need a gres.conf that names their GPUs.", "GresTypes=gpu"],
    [
      `NodeName=${nodes} ${hardware}${hasGpus ? ` Gres=gpu:${gpus}` : ""}`,
      `PartitionName=${partition} Nodes=ALL Default=YES MaxTime=${time}`,
    ],
  ];
  return sections.flatMap((lines) => (lines ? `${lines.join("\n")}\n` : [])).join("\n");
}
