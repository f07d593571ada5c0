"""The ways to write a line × the files of the configuration. An answer has the settings that are then in force."""
import os
import re
from collections.abc import Callable
from pathlib import Path

from site_commands import Answers, Chosen, await_output, output, run

# Each form writes the pairs of one line.
FORMS: dict[str, Callable[[list[str]], str]] = {
    "plain": lambda pairs: " ".join(pairs) + "\n",
    "tabs": lambda pairs: "\t" + "\t".join(pairs) + "\t\n",
    "CR LF": lambda pairs: " ".join(pairs) + "\r\n",
    "no end of line": " ".join,
    "a comment": lambda pairs: " ".join(pairs) + " # why\n",
    "a comment without a blank": lambda pairs: " ".join(pairs) + "#why\n",
    "a comment that ends in a backslash": lambda pairs: "# why \\\n" + " ".join(pairs) + "\n",
    "lower case": lambda pairs: " ".join(re.sub(r"^\w+", lambda key: key[0].lower(), it) for it in pairs) + "\n",
    "blanks around =": lambda pairs: " ".join(it.replace("=", " = ", 1) for it in pairs) + "\n",
    "quotes": lambda pairs: " ".join(it.replace("=", '="', 1) + '"' for it in pairs) + "\n",
    "continued": lambda pairs: " \\\n ".join([*pairs, ""]) + "\n",
    "continued before a blank": lambda pairs: " \\ \n ".join([*pairs, ""]) + "\n",
    "continued before a tab": lambda pairs: " \\\t\n ".join([*pairs, ""]) + "\n",
    "continued before CR LF": lambda pairs: " \\\r\n ".join([*pairs, ""]) + "\r\n",
    "continued before a comment": lambda pairs: " \\ # why\n ".join([*pairs, ""]) + "\n",
    "continued right before a comment": lambda pairs: " \\\t#why \\\n ".join([*pairs, ""]) + "\n",
    "continued inside of a value": lambda pairs: " ".join(it[:-1] + "\\\n" + it[-1] for it in pairs) + "\n",
}
# The file, a line, a command that shows it, and what is to be found there. The value {} is new for each form.
LINES = [("slurm.conf", "MaxStepCount=40{}", "scontrol show config", r"MaxStepCount += \d+"),
         ("slurm.conf", "PartitionName=form Nodes=n[1-2] MaxNodes=1{}", "scontrol show partition form", r"MaxNodes=\w+| Nodes=\S+"),
         ("slurm.conf", "NodeName=f1 State=FUTURE Features=f{}", "scontrol show node f1 --future; scontrol show node f1",
          r"AvailableFeatures=\w+"),
         ("topology.conf", "SwitchName=s{} Nodes=n[1-4]", "scontrol show topology", r"SwitchName=\w+|Nodes=\S+"),
         ("cgroup.conf", "MinRAMSpace=1{}", "scontrol show config", r"MinRAMSpace += \d+")]


def answers(is_chosen: Chosen) -> Answers:
    folder = Path(os.environ["SLURM_CONF"]).parent
    forms = [(number, form) for number, form in enumerate(FORMS, 10) if any(is_chosen(name_of(form, it[1])) for it in LINES)]
    if not forms:
        return
    saved = {name: (folder / name).read_text() if (folder / name).exists() else "" for name, *_ in LINES}
    for number, form in forms:
        texts = {**saved, "slurm.conf": saved["slurm.conf"] + "TopologyPlugin=topology/tree\n"}
        for at, (name, line, *_) in enumerate(LINES):
            (folder / f"line{at}.conf").write_bytes(FORMS[form](line.format(number).split()).encode())
            texts[name] += f"Include {folder}/line{at}.conf\n"
        code = put_in_force(folder, texts)
        for _, line, command, pattern in LINES:
            found = sorted({" ".join(it.split()) for it in re.findall(pattern, output(command))})
            yield name_of(form, line), [f"exit {code}", *found]
    put_in_force(folder, saved)


def name_of(form: str, line: str) -> str:
    return f"{line.split('=')[0]}: {form}"


def put_in_force(folder: Path, texts: dict[str, str]) -> int:
    for name, text in texts.items():
        (folder / name).write_text(text)
    code, _ = run("scontrol reconfigure")
    await_output("sinfo -h -p main -o %T", lambda states: states == "idle")
    return code
