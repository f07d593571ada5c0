// Who changed what.
import { muster } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, date, MINOR, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { Search } from "../../parts/filters";
import { Card, Heading, Loaded } from "../../parts/layout";
import { parameter, setParameter } from "../../parts/route";
import { Table } from "../../parts/table";

interface Entry {
  time_ms: number;
  user: string;
  host: string;
  address: string;
  action: string;
  jobs: number[];
  detail: string;
  outcome: string;
  why: string | null;
}

const COLUMNS: Column<Entry>[] = [
  date("Time", (it) => it.time_ms / 1000),
  text("User", (it) => it.user),
  text("From", (it) => it.host || it.address, MINOR),
  text("Action", (it) => it.action),
  text("Jobs", (it) => it.jobs.join(", ")),
  text("Detail", (it) => it.detail),
  text("Outcome", (it) => (it.why ? `${it.outcome}: ${it.why}` : it.outcome)),
];

export function Audit() {
  const before = parameter("before");
  const path = muster("audit", { users: parameter("user"), job_id: parameter("job"), before });
  const query = useQuery<{ entries: Entry[]; continue_before: number | null }>(path, "often");
  return (
    <>
      <Heading title="Audit">
        <Search name="user" label="User" />
        <Search name="job" label="Job id" />
      </Heading>
      <Card>
        <Loaded query={query}>
          {({ entries, continue_before }) => (
            <>
              <Table key={before} columns={COLUMNS} rows={entries} empty="No entry matches." />
              <footer class="row">
                <div class="row">
                  <button disabled={!before} onClick={() => setParameter("before", "")}>
                    Newest
                  </button>
                  <button disabled={!continue_before} onClick={() => setParameter("before", `${continue_before}`)}>
                    Older
                  </button>
                </div>
                <Export name="audit" columns={COLUMNS} rows={() => entries} />
              </footer>
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}
