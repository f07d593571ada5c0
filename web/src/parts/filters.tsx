// Controls whose value is a parameter of the URL.
import { parameter, setParameter } from "./route";

/** `options` are pairs of value and text. The default has the empty value. */
interface ChoiceProps {
  name: string;
  label: string;
  options: [string, string][];
}

/** A new text also clears the parameter `resets`. */
export function Search({ name, label, resets }: { name: string; label: string; resets?: string }) {
  const set = (text: string) => {
    if (resets) setParameter(resets, "");
    setParameter(name, text);
  };
  return (
    <input
      type="search"
      aria-label={label}
      placeholder={label}
      value={parameter(name)}
      onInput={(event) => set(event.currentTarget.value)}
    />
  );
}

export function Select({ name, label, options }: ChoiceProps) {
  return (
    <select
      aria-label={label}
      value={parameter(name)}
      onChange={(event) => setParameter(name, event.currentTarget.value)}
    >
      {options.map(([value, text]) => (
        <option value={value}>{text}</option>
      ))}
    </select>
  );
}

export function Tabs({ name, label, options }: ChoiceProps) {
  return (
    <div class="tabs" role="group" aria-label={label}>
      {options.map(([value, text]) => (
        <button aria-pressed={parameter(name) === value} onClick={() => setParameter(name, value)}>
          {text}
        </button>
      ))}
    </div>
  );
}

/** The API's filters for those parameters that are set: {state: "state="} gives ["state=FAILED"]. */
export function filtersOf(conditions: Record<string, string>) {
  return Object.entries(conditions).flatMap(([key, condition]) =>
    parameter(key).trim() ? condition + parameter(key).trim() : [],
  );
}

/** For lists that the page filters itself, by the parameter `search`. */
export function matchesSearch(...texts: string[]) {
  const search = parameter("search").trim().toLowerCase();
  return !search || texts.some((text) => text.toLowerCase().includes(search));
}
