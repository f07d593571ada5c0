"""Prints the costs of all sites, with the worst ratio first."""
from statistics import geometric_mean

from meter import Cost

# The cost of each row, on each site.
Sites = list[dict[str, Cost]]

COLUMNS = ["ms", "growth", "wall s", "command MB", "server MB", "lines"]


def print_table(muster: Sites, slurm: Sites) -> None:
    print("row", "ratio", *(f"{system} {column}" for system in ("Muster", "Slurm") for column in COLUMNS), sep="\t")
    ratios = {name: quotient(slurm[-1].get(name), cost) for name, cost in muster[-1].items()}
    for name in sorted(ratios, key=lambda name: (ratios[name] is None, ratios[name] or -muster[-1][name].ms)):
        print(name, figure(ratios[name]), *cells(muster, name), *cells(slurm, name), sep="\t")
    if known := [ratio for ratio in ratios.values() if ratio]:
        print(f"geometric mean of {len(known)} rows", figure(geometric_mean(known)), sep="\t")


def quotient(above: Cost | None, below: Cost | None) -> float | None:
    return above.ms / below.ms if above and below and not above.failure and not below.failure else None


def figure(value: float | None) -> str:
    return "-" if value is None else f"{value:.2f}" if value < 10 else f"{value:.0f}"


def cells(sites: Sites, name: str) -> list[object]:
    if not (cost := sites[-1].get(name)):
        return ["-"] * len(COLUMNS)
    growth = quotient(cost, sites[0].get(name)) if len(sites) > 1 else None
    return ["failed" if cost.failure else figure(cost.ms), figure(growth), figure(cost.wall_s), cost.command_mb, cost.server_mb, cost.lines]
