// Reads the answers of the API.

interface Problem {
  description: string;
  error: string;
  source: string;
}

export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }

  get isOutage() {
    return [502, 503, 504].includes(this.status);
  }

  get needsLogin() {
    return [401, 511].includes(this.status);
  }
}

export const messageOf = (error: unknown) => (error instanceof Error ? error.message : String(error));

/** Each {set, infinite, number} becomes a number, Infinity or null. */
export async function readAnswer<T>(response: Response): Promise<T> {
  return withPlainNumbers(await response.json()) as T;
}

export async function readError(response: Response): Promise<ApiError> {
  const answer = (await response.json().catch(() => null)) as { errors?: Problem[] } | null;
  const parts = new Set(answer?.errors?.flatMap((it) => [it.description, it.error, it.source]).filter(Boolean));
  parts.delete("Unspecified error");
  return new ApiError(response.status, [...parts].join(": ") || `The answer has HTTP status ${response.status}.`);
}

function withPlainNumbers(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  const members = value as Record<string, unknown>;
  if (members.infinite === true) return Infinity;
  if (members.infinite === false) return members.set ? members.number : null;
  for (const key of Object.keys(members)) members[key] = withPlainNumbers(members[key]);
  return members;
}
