// Light or dark: as the system says, until the user chooses.
import { computed, effect, signal } from "@preact/signals";

const system = matchMedia("(prefers-color-scheme: dark)");
const isSystemDark = signal(system.matches);
system.addEventListener("change", () => (isSystemDark.value = system.matches));
const choice = signal(localStorage.getItem("theme"));

export const theme = computed(() => choice.value ?? (isSystemDark.value ? "dark" : "light"));
effect(() => void (document.documentElement.dataset.theme = theme.value));

export function switchTheme() {
  choice.value = theme.value === "dark" ? "light" : "dark";
  localStorage.setItem("theme", choice.value);
}

/** Colours of style/base.css. Each is also a class that sets `--tone`. */
export type Tone = "blue" | "green" | "amber" | "red" | "violet" | "grey";

const colours: Record<string, string> = {};

/** A colour of the style sheet, for a canvas. */
export function colour(name: Tone | "line" | "muted" | "text" | "surface") {
  return (colours[theme.peek() + name] ||= getComputedStyle(document.body).getPropertyValue(`--${name}`));
}
