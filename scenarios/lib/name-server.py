"""name-server.py ADDRESS MODE_FILE: the server of name-servers.sh. The format is that of RFC 1035, section 4."""
import pathlib
import re
import socket
import struct
import sys

HEADER_BYTES = 12
FOUND, NO_SUCH_NAME = 0x8580, 0x8583
TYPE_A, TYPE_SRV = b'\0\1', b'\0\x21'


def reply_to(query, mode):
    name_end = query.index(0, HEADER_BYTES) + 1
    question = query[HEADER_BYTES:name_end + 4]
    label = question[1:1 + question[0]]
    flags = FOUND
    records = []
    if mode == 'garbage':
        records.append(b'\xff' * 16)
    elif mode == 'srv' and label == b'_slurmctld' and question[-4:-2] == TYPE_SRV:
        # Each target ends with a pointer to the domain of the question. Nothing listens on the port of the first to be tried.
        domain = struct.pack('>H', 0xc000 | HEADER_BYTES + len(b'._slurmctld._tcp'))
        for priority, port, host in (10, 6817, b'c2'), (0, 9, b'c1'):
            data = struct.pack('>3HB', priority, 0, port, len(host)) + host + domain
            records.append(struct.pack('>HHHIH', 0xc000 | HEADER_BYTES, 33, 1, 60, len(data)) + data)
    elif mode == 'missing' or not re.fullmatch(rb'[a-z][1-9]', label):
        flags = NO_SUCH_NAME
    elif question[-4:-2] == TYPE_A:
        records.append(struct.pack('>HHHIH4B', 0xc000 | HEADER_BYTES, 1, 1, 60, 4, 127, 0, 0, int(label[1:])))
    return query[:2] + struct.pack('>5H', flags, 1, len(records), 0, 0) + question + b''.join(records)


def serve(address, mode_file):
    server = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    server.bind((address, 53))
    while True:
        query, client = server.recvfrom(512)
        mode = mode_file.read_text().strip() if mode_file.exists() else ''
        server.sendto(reply_to(query, mode), client)


serve(sys.argv[1], pathlib.Path(sys.argv[2]))
