// One job as the API has it, from the queue and the history together.

/** One attempt of a job, task or component. */
export interface Member {
  id: string;
  state: string;
  reason: string;
  nodes: string;
  start_ms: number | null;
  end_ms: number | null;
  elapsed_s: number;
  exit_code: string | null;
}

type Text =
  | "name"
  | "user"
  | "account"
  | "partition"
  | "qos"
  | "nodes"
  | "planned_nodes"
  | "gres_per_node"
  | "requested"
  | "allocated"
  | "constraints"
  | "dependency"
  | "licenses"
  | "reservation"
  | "comment"
  | "admin_comment"
  | "failed_node"
  | "command"
  | "directory"
  | "submit_line";

export interface JobFacts extends Record<Text, string> {
  is_batch: boolean;
  gpus: number;
  is_held: boolean;
  priority: number | null;
  output: string | null;
  error_output: string | null;
  time_limit_s: number | null;
  submit_ms: number;
  restarts: number;
}

export interface JobView {
  kind: "job" | "array" | "heterogeneous";
  state: string;
  counts: Record<string, number>;
  member_of: number | null;
  facts: JobFacts;
  jobs: Member[];
  earlier_attempts: Member[];
}
