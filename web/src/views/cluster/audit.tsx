// Who changed what.
import { request } from "../../api/connection";
import { muster, type Parameters } from "../../api/paths";
import { useQuery } from "../../api/query";
import { type Column, date, MINOR, text } from "../../parts/column";
import { Export } from "../../parts/export";
import { Search } from "../../parts/filters";
import { count } from "../../parts/format";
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

interface Page {
  entries: Entry[];
  continue_before: number | null;
}

/** The browser holds all entries until the file is complete. */
const EXPORTED_MAX = 100_000;
const PAGE_ENTRIES_MAX = 1_000;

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
  const filters = { users: parameter("user"), job_id: parameter("job").trim() };
  const query = useQuery<Page>(muster("audit", { ...filters, before }), "often");
  return (
    <>
      <Heading title="Audit">
        <Search name="user" label="User" resets="before" />
        <Search name="job" label="Job id" resets="before" />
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
                <Export
                  name="audit"
                  columns={COLUMNS}
                  rows={() => allEntries(filters)}
                  command="muster audit --limit all --json"
                />
              </footer>
            </>
          )}
        </Loaded>
      </Card>
    </>
  );
}

async function allEntries(filters: Parameters) {
  const all: Entry[] = [];
  for (let before: number | null = 0; before !== null;) {
    if (all.length >= EXPORTED_MAX) throw new Error(`More than ${count(EXPORTED_MAX)} entries match.`);
    const path = muster("audit", { ...filters, before, max_entries: PAGE_ENTRIES_MAX });
    const page: Page = await request<Page>("GET", path);
    all.push(...page.entries);
    before = page.continue_before;
  }
  return all;
}
