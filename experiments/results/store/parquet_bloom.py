"""A split-block Bloom filter of the strings in a row group, so that readers can skip groups without a match.

See https://github.com/apache/parquet-format/blob/master/BloomFilter.md; its hash is XXH64, https://xxhash.com.
"""

from collections.abc import Collection
from functools import cache
from struct import pack, unpack_from

SALT = 0x47B6137B, 0x44974D91, 0x8824AD5B, 0xA2B7289D, 0x705495C7, 0x2DF1424B, 0x9EFC4947, 0x5C6BFB31
PRIMES = 0x9E3779B185EBCA87, 0xC2B2AE3D27D4EB4F, 0x165667B19E3779F9, 0x85EBCA77C2B2AE63, 0x27D4EB2F165667C5
WORD = (1 << 64) - 1
MOST = 31  # most bytes of a string; XXH64 hashes longer ones differently
A_BLOCK = 8  # strings per block


def bloom(texts: Collection[str]) -> bytes | None:
    """The filter for these strings; None if any is longer than MOST bytes."""
    hashes = [_xxh64(text) for text in texts]
    blocks = 1 << (len(hashes) // A_BLOCK).bit_length()
    words = [0] * (8 * blocks)
    for number in hashes:
        if number is None:
            return None
        block = (number >> 32) * blocks >> 32
        for index, salt in enumerate(SALT):
            words[8 * block + index] |= 1 << ((number * salt & 0xFFFFFFFF) >> 27)
    return pack(f"<{len(words)}I", *words)


@cache
def _xxh64(text: str) -> int | None:
    data = text.encode()
    if len(data) > MOST:
        return None
    p1, p2, p3, p4, p5 = PRIMES
    state, offset = p5 + len(data), 0
    while offset + 8 <= len(data):
        (lane,) = unpack_from("<Q", data, offset)
        state = _rotate_left(state ^ _rotate_left(lane * p2, 31) * p1 & WORD, 27) * p1 + p4
        offset += 8
    if offset + 4 <= len(data):
        (lane,) = unpack_from("<I", data, offset)
        state = _rotate_left((state ^ lane * p1) & WORD, 23) * p2 + p3
        offset += 4
    for byte in data[offset:]:
        state = _rotate_left((state ^ byte * p5) & WORD, 11) * p1
    state &= WORD
    state = (state ^ state >> 33) * p2 & WORD
    state = (state ^ state >> 29) * p3 & WORD
    return state ^ state >> 32


def _rotate_left(number: int, bits: int) -> int:
    """Rotate a 64-bit word left."""
    number &= WORD
    return (number << bits | number >> 64 - bits) & WORD
