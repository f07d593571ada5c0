// The URL after "#/" names the view and holds its filters: #/VIEW/NAME?KEY=VALUE.
import { signal } from "@preact/signals";
import { below } from "../api/paths";

export const route = signal(readRoute());
addEventListener("hashchange", () => (route.value = readRoute()));

export const link = below("#");
export const parameter = (key: string) => route.value.parameters[key] ?? "";

export function setParameter(key: string, value: string) {
  const { segments, parameters } = route.peek();
  history.replaceState(null, "", link(segments, { ...parameters, [key]: value }));
  route.value = readRoute();
}

function readRoute() {
  const [, path = "", query] = /^#\/([^?]*)(.*)/.exec(location.hash) ?? [];
  return { segments: path.split("/").map(decode), parameters: Object.fromEntries(new URLSearchParams(query)) };
}

function decode(segment: string) {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment;
  }
}
