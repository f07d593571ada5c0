"""Commands on a terminal of 30 rows and 100 columns. The keys of a case are typed one group at a time, each after a prompt."""
import os
import pty
import select
import termios
import time
from fcntl import ioctl
from struct import pack

from job_lines import begin_case, end_case
from probe import is_wanted
from site_commands import COMMAND_SECONDS_MAX, Answers, Chosen
from user_commands import USER, finish, start

PROMPT = "ready>"
SHELL = f"env PS1='{PROMPT}' bash --norc"
KEYS = {"^C": "\x03", "^D": "\x04", "^M": "\r"}
CASES = [(f"srun -t9 {options}--pty {SHELL}", ["./probe^M", "exit 3^M"]) for options in ["", "-n4 ", "-N2 ", "-c2 --mem=800 -G1 "]]
CASES += [(f"srun -t9 --pty {SHELL}", ["^D"]),
          (f"srun -t9 --pty {SHELL}", ["sh -c 'printf ready\\>; exec sleep 50'^M", "^C", "exit^M"]),
          (f"srun -t9 --pty {SHELL}", ["srun --overlap ./probe </dev/null^M", "exit^M"]),
          (f"salloc -t9 -N2 {SHELL}", ["./probe shell^M", "srun ./probe </dev/null^M", "exit 4^M"]),
          (f"salloc -t9 -n2 srun --pty {SHELL}", ["./probe^M", "exit 3^M"]),
          ("srun -t9 ./probe", []),
          ("srun -t9 --pty ./probe", []),
          ("srun -t9 -N2 --pty ./probe", []),
          ("srun -t9 --pty ./probe </dev/null", []),
          ("srun -t9 --pty -o file.out echo text", []),
          ("srun -t9 --pty nosuch", []),
          ("srun -t9 --pty sh -c 'kill -TERM $$'", []),
          (f"srun -t9 -u sh -c 'printf \"{PROMPT}\"; cat'", ["text^M^D"]),
          (f"srun -t9 --quit-on-interrupt sh -c 'echo \"{PROMPT}\"; exec sleep 50'", ["^C"])]


def answers(is_chosen: Chosen) -> Answers:
    for line, keys in CASES:
        name = f"{line}, keys: {' '.join(keys)}" if keys else line
        if is_wanted(name, is_chosen):
            begin_case(USER)
            yield from end_case(name, USER, *converse(line, keys))


def converse(line: str, keys: list[str]) -> tuple[str, str]:
    """Returns the exit code and the text on the terminal, with a last line if the command has left its settings changed."""
    ours, theirs = pty.openpty()
    ioctl(ours, termios.TIOCSWINSZ, pack("4H", 30, 100, 0, 0))
    settings = termios.tcgetattr(theirs)
    process = start(line, USER, theirs, theirs, has_terminal=True)
    end = time.monotonic() + COMMAND_SECONDS_MAX
    shown = ""
    typed = 0
    while time.monotonic() < end:
        has_ended = process.poll() is not None
        if select.select([ours], [], [], 0.2)[0]:
            shown += os.read(ours, 4096).decode(errors="replace")
        elif has_ended:
            break
        if typed < min(len(keys), shown.count(PROMPT)):
            os.write(ours, bytes_of(keys[typed]))
            typed += 1
    code = finish(process, 0)
    if termios.tcgetattr(ours) != settings:
        shown += "\nthe settings of the terminal have changed"
    os.close(ours)
    os.close(theirs)
    return code, shown


def bytes_of(keys: str) -> bytes:
    for name, character in KEYS.items():
        keys = keys.replace(name, character)
    return keys.encode()
