// Submits a batch script: a new one, or that of an earlier job with its options.
import { useEffect, useRef, useState } from "preact/hooks";
import { ApiError, messageOf } from "../../api/answer";
import { request, session, sleep } from "../../api/connection";
import { forget, keep, kept } from "../../api/kept";
import { muster, type Paged, slurm } from "../../api/paths";
import { type Query, useQuery } from "../../api/query";
import { toast } from "../../parts/action";
import { ERRORS, Field, Form, type Values, valuesOf } from "../../parts/form";
import { time } from "../../parts/format";
import { Card, Heading, Loaded } from "../../parts/layout";
import { link, route } from "../../parts/route";
import { type Draft, draftOf, fieldsOf, FLAG, optionFields, quoted } from "./draft";

interface OldDraft {
  draft: Draft;
  remarks: string[];
  has_environment: boolean;
}

interface Checked {
  lines: Values;
  remarks: string[];
}

interface Submitted {
  job_id: number;
  message: string;
  warnings: { description: string }[];
}

/** `from` and `old` are the job that is submitted again. */
interface Editing {
  start: Values;
  from?: string;
  old?: OldDraft;
}

/** What the cluster does not keep of a job. */
type Typed = Pick<Values, "script" | "variables">;

const TYPING_PAUSE_MS = 300;
/** ESLURM_REQUESTED_NODE_CONFIG_UNAVAILABLE */
const NO_SUCH_NODES = 2014;
/** Other options have a field only if the earlier job had them. */
const LABELS: Values = {
  "--job-name": "Name",
  "--partition": "Partition",
  "--account": "Account",
  "--qos": "QOS",
  "--nodes": "Nodes",
  "--time": "Time limit",
  "--ntasks": "Tasks",
  "--cpus-per-task": "CPUs per task",
  "--mem": "Memory per node",
  "--gpus-per-node": "GPUs per node",
  "--array": "Array",
  "--output": "Output",
};
const HINTS: Values = { "--time": "minutes, or h:m:s", "--mem": "MiB, or with G" };

const REFUSALS: Record<string, (number | string)[]> = {
  "--partition": ERRORS.partition,
  "--account": ERRORS.account,
  "--qos": ERRORS.qos,
  "--nodes": ERRORS.nodeCount,
  "--time": ERRORS.time,
  "--ntasks": ERRORS.tasks,
  "--cpus-per-task": ERRORS.cpus,
  "--mem": ERRORS.memory,
  "--gpus-per-node": ERRORS.gres,
  "--array": ERRORS.array,
};

export function Submit() {
  const { from, ...changes } = route.value.parameters;
  if (from) return <SubmitAgain key={location.hash} from={from} changes={optionFields(changes)} />;
  return (
    <>
      <Heading title="Submit a job" />
      <KeptEditor start={{ script: example(), directory: session.value?.home }} />
    </>
  );
}

function example() {
  const folder = session.peek()?.commands_dir;
  const path = folder ? `PATH=${quoted(folder)}:$PATH\n` : "";
  return `#!/bin/bash -l\n#SBATCH --job-name=hello\n#SBATCH --time=10\n\n${path}hostname\n`;
}

/** All tasks of an array have one script. */
const nameOfJob = (id: string | number) => `job ${parseInt(`${id}`)}`;

/** Adds the script and the variables that were typed into this browser. */
function withTyped(from: string, old: OldDraft): { old: OldDraft; variables?: string } {
  const { script, variables } = kept<Typed>(nameOfJob(from))?.value ?? {};
  if (!script || (old.draft.script && old.draft.script !== script)) return { old };
  const remarks = old.draft.script ? old.remarks : old.remarks.slice(1);
  return { old: { ...old, draft: { ...old.draft, script }, remarks }, variables };
}

/** The job is read once, because the user's changes are measured against it. */
function SubmitAgain({ from, changes }: { from: string; changes: Values }) {
  const [query, setQuery] = useState<Query<OldDraft>>({});
  useEffect(() => {
    request<OldDraft>("GET", muster(["job", from, "draft"])).then(
      (data) => setQuery({ data }),
      (error: unknown) => setQuery({ error }),
    );
  }, []);
  return (
    <>
      <Heading title={`Submit job ${from} again`} />
      <Loaded query={query}>
        {(answer) => {
          const { old, variables } = withTyped(from, answer);
          const start = { ...fieldsOf(old.draft), variables, environment: FLAG, ...changes };
          return <KeptEditor {...{ from, old, start }} />;
        }}
      </Loaded>
    </>
  );
}

/** An edit that was not submitted comes back, with a note and a way to discard it. */
function KeptEditor(fresh: Editing) {
  const name = `form ${JSON.stringify(route.peek().parameters)}`;
  const [unsent, setUnsent] = useState(() => kept<Editing>(name));
  const discard = () => {
    forget(name);
    setUnsent(null);
  };
  return (
    <>
      {unsent && (
        <p class="note blue row">
          This is your edit of {time(unsent.savedMs / 1000)}, which was not submitted.
          <button class="end" onClick={discard}>
            Discard it
          </button>
        </p>
      )}
      <Editor key={unsent?.savedMs} name={name} {...(unsent?.value ?? fresh)} />
    </>
  );
}

function Editor({ name, start, from, old }: Editing & { name: string }) {
  const [isKept, setKept] = useState(true);
  const [values, setValues] = useState(start);
  const { lines, remarks } = useCheck(values, old?.draft);
  const script = useRef<HTMLTextAreaElement>(null);
  const onInput = () => {
    if (!script.current?.form) return;
    const typed = valuesOf(script.current.form);
    setKept(keep(name, { start: typed, from, old }));
    setValues(typed);
  };
  const readFile = async (file?: File) => {
    if (file && script.current) script.current.value = await file.text();
    onInput();
  };
  const run = async (typed: Values) => {
    const body = { draft: draftOf(typed), from, before: old?.draft, copies_environment: Boolean(typed.environment) };
    const { job_id, message, warnings } = await request<Submitted>("POST", muster("draft/submit"), body).catch(
      (error: unknown) => blameGpus(error, typed["--gpus-per-node"]),
    );
    forget(name);
    keep(nameOfJob(job_id), { script: typed.script, variables: typed.variables } satisfies Typed);
    toast.value = [`Submitted job ${job_id}.`, message, ...warnings.map((it) => it.description)].join(" ");
    location.hash = link(["jobs", job_id]);
  };
  return (
    <Form verb="Submit" run={run}>
      {old?.remarks.map(note)}
      {old && !old.has_environment && note("Its environment was not kept, so the new job gets that of a login.")}
      <div class="columns" onInput={onInput}>
        <Card title="Batch script">
          <textarea
            ref={script}
            name="script"
            aria-label="Script"
            required
            rows={14}
            spellcheck={false}
            defaultValue={start.script}
          />
          <Field
            label="Or read it from a file"
            type="file"
            onChange={(it) => void readFile(it.currentTarget.files?.[0])}
          />
          <Words label="Arguments" name="arguments" start={start} />
          <Words label="Variables, as NAME=VALUE" name="variables" start={start} />
          {old?.has_environment && (
            <Box label={`Use the environment of job ${from}`} name="environment" start={start} />
          )}
        </Card>
        <Options start={start} lines={lines} />
      </div>
      {remarks.map(note)}
      {!isKept && note("The browser has no room to keep this script. Keep a copy of your own.")}
    </Form>
  );
}

/** "Requested node configuration is not available" names no option. It concerns the GPUs if no node has so many. */
async function blameGpus(error: unknown, gpus = ""): Promise<never> {
  const count = /\d+$/.exec(gpus.trim())?.[0];
  if (!(error instanceof ApiError && error.first?.error_number === NO_SUCH_NODES && count)) throw error;
  const fitting = muster("nodes", { filter: `gpus.total>=${count}`, limit: 0 });
  if ((await request<Paged>("GET", fitting).catch(() => null))?.page.total !== 0) throw error;
  throw new ApiError(error.status, error.message, true, { ...error.first, source: "#/gpus-per-node/" });
}

/** Asks what the lines of the script say, and where they disagree with the fields. */
function useCheck(values: Values, before?: Draft) {
  const [checked, setChecked] = useState<Checked>({ lines: {}, remarks: [] });
  useEffect(() => {
    const stop = new AbortController();
    void sleep(TYPING_PAUSE_MS)
      .then(() => request<Checked>("POST", muster("draft/check"), { draft: draftOf(values), before }, stop.signal))
      .catch((error: unknown) => ({ lines: {}, remarks: [messageOf(error)] }))
      .then((answer) => stop.signal.aborted || setChecked(answer));
    return () => stop.abort();
  }, [values]);
  return checked;
}

function Options({ start, lines }: { start: Values; lines: Values }) {
  const { data } = useQuery<{ partitions: { name: string }[] }>(slurm("partitions", { fields: "name" }), "seldom");
  const names = Object.keys({ ...LABELS, ...start }).filter((name) => name.startsWith("--") && name !== "--hold");
  const isFlag = (name: string) => start[name] === FLAG;
  const field = (name: string) => {
    const line = lines[name.slice(2)];
    const placeholder = line ? `${line} (script)` : HINTS[name];
    const list = name === "--partition" ? "partitions" : undefined;
    return (
      <Field
        label={LABELS[name] ?? name}
        errors={REFUSALS[name]}
        defaultValue={start[name]}
        {...{ name, placeholder, list }}
      />
    );
  };
  return (
    <Card title="Options" aside="As on the command line of sbatch">
      <Field label="Working directory" name="directory" defaultValue={start.directory} required />
      <div class="fields">{names.filter((name) => !isFlag(name)).map(field)}</div>
      {names.filter(isFlag).map((name) => (
        <Box label={name} name={name} start={start} />
      ))}
      <Box label="Submit it held" name="--hold" start={start} />
      <datalist id="partitions">
        {data?.partitions.map(({ name }) => (
          <option value={name} />
        ))}
      </datalist>
    </Card>
  );
}

function Box({ label, name, start }: { label: string; name: string; start: Values }) {
  return <Field label={label} name={name} type="checkbox" value={FLAG} defaultChecked={Boolean(start[name])} />;
}

/** A word may have a line break, which an input would drop. */
function Words({ label, name, start }: { label: string; name: string; start: Values }) {
  return (
    <label class="field">
      {label}
      <textarea name={name} aria-label={label} rows={1} spellcheck={false} defaultValue={start[name]} />
    </label>
  );
}

const note = (text: string) => <p class="note amber">{text}</p>;
