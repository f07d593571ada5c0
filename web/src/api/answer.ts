// Reads the answers of the API.

interface Problem {
  description: string;
  error: string;
  error_number: number;
  source: string;
}

const MAY_REVERSE = /[\u202A-\u202E\u2066-\u2069]|\\u20[26]/;

export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
    /** False if a proxy has answered in its place. */
    readonly isFromController = false,
    /** Slurm's number of the error, and the place in the request that it concerns. */
    readonly first?: Pick<Problem, "error_number" | "source">,
  ) {
    super(message);
  }

  get isOutage() {
    return [502, 503, 504].includes(this.status);
  }

  /** The controller lives, and has found no leader for the request. */
  get lacksLeader() {
    return this.isFromController && [502, 504].includes(this.status);
  }

  get needsLogin() {
    return [401, 511].includes(this.status);
  }
}

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Each {set, infinite, number} becomes a number, Infinity or null. Texts cannot change the direction of writing. */
export async function readAnswer<T>(response: Response): Promise<T> {
  const text = await response.text();
  // Few answers have such a character, and one search costs less than one for each text.
  return withPlainNumbers(JSON.parse(text, MAY_REVERSE.test(text) ? withReadableTexts : undefined)) as T;
}

export async function readError(response: Response): Promise<ApiError> {
  const answer = (await response.json().catch(() => null)) as { errors?: Problem[] } | null;
  const text = [...new Set(answer?.errors?.map(textOf))].join(" ");
  const message = readable(text) || `The answer has HTTP status ${response.status}.`;
  return new ApiError(response.status, message, answer?.errors !== undefined, answer?.errors?.[0]);
}

/**
 * A source such as "#/job/script/" is a place in the request. Its error is the parser's, and tells a user nothing.
 * Any other source is the cause in the cluster's own words, which the commands print too.
 */
function textOf({ description, error, source }: Problem) {
  if (source === "#/users/") return "There is no user with this name.";
  const isPlace = source.startsWith("#/");
  const isOfParser = isPlace && description !== "" && !description.startsWith("Unable to");
  const general = isOfParser || error === "Unspecified error" || source.includes(error) ? "" : error;
  return [...new Set([description, general, isPlace ? "" : source].filter(Boolean))].join(": ") || error;
}

/** These characters reverse the text that follows them. */
const readable = (text: string) => text.replace(/[\u202A-\u202E\u2066-\u2069]/g, "\uFFFD");

/** A script is submitted again as it is. */
const withReadableTexts = (key: string, value: unknown) =>
  typeof value === "string" && key !== "script" ? readable(value) : value;

function withPlainNumbers(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const members = value as Record<string, unknown>;
  if (members.infinite === true) return Infinity;
  if (members.infinite === false) return members.set ? members.number : null;
  for (const key of Object.keys(members)) members[key] = withPlainNumbers(members[key]);
  return members;
}
