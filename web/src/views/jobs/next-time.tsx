// What to request for the next run of a job or an array.
import { Card } from "../../parts/layout";
import { link } from "../../parts/route";

export interface NextRun {
  advice: { option: string; value: string; why: string }[];
  advice_notes: string[];
}

export function NextTime({ id, next, isOwn }: { id: string; next: NextRun; isOwn: boolean }) {
  const { advice, advice_notes: notes } = next;
  if (advice.length === 0 && notes.length === 0) return null;
  const changes = Object.fromEntries(advice.map(({ option, value }) => [option.replace(/^--/, ""), value]));
  const again = (
    <a class="button" href={link("submit", { from: id, ...changes })}>
      Submit again with this advice
    </a>
  );
  return (
    <Card title="Next time" aside={isOwn && advice.length > 0 && again}>
      {advice.map(({ option, value, why }) => (
        <p class="note blue">
          <b>
            {option}={value}
          </b>
          {": "}
          {why}
        </p>
      ))}
      {advice.length > 1 && <p class="note grey">Change these options together.</p>}
      {notes.map((note) => (
        <p class="note amber">{note}</p>
      ))}
    </Card>
  );
}
