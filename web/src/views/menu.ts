// All views, as the menu groups them.
import type { FunctionComponent } from "preact";
import { Accounts } from "./accounts/accounts";
import { Failures } from "./accounts/failures";
import { Limits } from "./accounts/limits";
import { QosList } from "./accounts/qos";
import { Usage } from "./accounts/usage";
import { Waste } from "./accounts/waste";
import { Audit } from "./cluster/audit";
import { ConfigVersion, ConfigVersions } from "./cluster/config";
import { Controllers } from "./cluster/controllers";
import { Doctor } from "./cluster/doctor";
import { Fences } from "./cluster/fences";
import { Setup } from "./cluster/setup";
import { Dashboard } from "./dashboard/dashboard";
import { JobDetail } from "./jobs/detail";
import { History } from "./jobs/history";
import { Jobs } from "./jobs/list";
import { Submit } from "./jobs/submit";
import { Timeline } from "./jobs/timeline";
import { NodeDetail } from "./nodes/detail";
import { Nodes } from "./nodes/list";
import { Reservations } from "./nodes/reservations";

interface Entry {
  path: string;
  title: string;
  /** An SVG path, 16 by 16. */
  icon: string;
  View: FunctionComponent;
  /** Shows #/PATH/NAME. */
  Detail?: FunctionComponent<{ name: string }>;
  /** The menu has the view only for a user with this right. */
  needs?: "manage_jobs" | "manage_nodes" | "manage_cluster";
}

const RING = "M2 8a6 6 0 1 0 12 0A6 6 0 1 0 2 8";
const SHEET = "M3 2h7l3 3v9H3z";

export const MENU: Record<string, Entry[]> = {
  "": [{ path: "", title: "Dashboard", View: Dashboard, icon: "M2 2h12v12H2zM2 6h12M7 6v8" }],
  Work: [
    { path: "jobs", title: "Jobs", View: Jobs, Detail: JobDetail, icon: "M2 4h1m3 0h8M2 8h1m3 0h8M2 12h1m3 0h8" },
    { path: "submit", title: "Submit", View: Submit, icon: `${RING}M8 5v6M5 8h6` },
    { path: "history", title: "History", View: History, icon: `${RING}M8 5v3l2 2` },
    { path: "limits", title: "My limits", View: Limits, icon: "M3 13a6.3 6.3 0 1 1 10 0M8 10l3-4" },
  ],
  Resources: [
    { path: "nodes", title: "Nodes", View: Nodes, Detail: NodeDetail, icon: "M2 2h12v5H2zM2 9h12v5H2z" },
    { path: "timeline", title: "Timeline", View: Timeline, icon: "M2 4h6M5 8h7M9 12h5" },
    { path: "reservations", title: "Reservations", View: Reservations, icon: "M2 4h12v10H2zM2 7h12M5 2v2m6-2v2" },
  ],
  Accounting: [
    { path: "accounts", title: "Accounts", View: Accounts, icon: "M2 3h7M4 3v10h10M4 8h8" },
    { path: "qos", title: "QOS", View: QosList, icon: "M2 5h12M2 11h12M6 3v4m4 2v4" },
    { path: "usage", title: "Usage", View: Usage, icon: "M2 2v12h12M5 10l3-4 2 2 4-4" },
    { path: "waste", title: "Waste", View: Waste, icon: "M3 4h10M6 4V2h4v2M4 4l1 10h6l1-10" },
    { path: "failures", title: "Failures", View: Failures, icon: "M9 2L4 9h4l-1 5 5-7H8z" },
  ],
  Cluster: [
    { path: "controllers", title: "Controllers", View: Controllers, icon: "M6 2h4v4H6zM2 10h4v4H2zM10 10h4v4h-4z" },
    { path: "doctor", title: "Doctor", View: Doctor, needs: "manage_jobs", icon: `${RING}M5 8l2 2 4-4` },
    { path: "fences", title: "Fences", View: Fences, needs: "manage_cluster", icon: "M8 2v6M5 4a5.5 5.5 0 1 0 6 0" },
    { path: "audit", title: "Audit", View: Audit, icon: "M8 2l5 2v5q-1 4-5 5-4-1-5-5V4z" },
    {
      path: "config",
      title: "Configuration",
      View: ConfigVersions,
      Detail: ConfigVersion,
      needs: "manage_cluster",
      icon: `${SHEET}M6 8h4M6 11h4`,
    },
    { path: "setup", title: "New slurm.conf", View: Setup, needs: "manage_nodes", icon: `${SHEET}M6 9h4M8 7v4` },
  ],
};
