#!/usr/bin/env python3
"""Prints the chunks of a snapshot without their compression, so that grep finds texts (raft-store/src/encoding/snapshot.rs)."""
import re
import sys
import zlib

MAGIC_BYTES = 8
# The checksum, the field `sequence`, and the key and the length of the field `compressed`.
BEFORE_COMPRESSED = re.compile(rb".{4}(\x08[\x80-\xff]*[\x00-\x7f])?\x82\xeb\x06[\x80-\xff]*[\x00-\x7f]", re.DOTALL)

with open(sys.argv[1], "rb") as file:
    file.seek(MAGIC_BYTES)
    while length := file.read(4):
        chunk = file.read(int.from_bytes(length, "little"))
        if head := BEFORE_COMPRESSED.match(chunk):
            chunk = zlib.decompress(chunk[head.end() :], wbits=-zlib.MAX_WBITS)
        sys.stdout.buffer.write(chunk)
