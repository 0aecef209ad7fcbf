"""A Bloom filter in blocks of the strings in a row group, so that readers can skip groups without a match.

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
    """The filter for these texts; None if one of them is long."""
    hashes = [_xxh64(text) for text in texts]
    blocks = 1 << (len(hashes) // A_BLOCK).bit_length()
    words = [0] * (8 * blocks)
    for number in hashes:
        if number is None:
            return None
        block = (number >> 32) * blocks >> 32
        for place, salt in enumerate(SALT):
            words[8 * block + place] |= 1 << ((number * salt & 0xFFFFFFFF) >> 27)
    return pack(f"<{len(words)}I", *words)


@cache
def _xxh64(text: str) -> int | None:
    data = text.encode()
    if len(data) > MOST:
        return None
    one, two, three, four, five = PRIMES
    found, place = five + len(data), 0
    while place + 8 <= len(data):
        (lane,) = unpack_from("<Q", data, place)
        found = _turned(found ^ _turned(lane * two, 31) * one & WORD, 27) * one + four
        place += 8
    if place + 4 <= len(data):
        (lane,) = unpack_from("<I", data, place)
        found = _turned((found ^ lane * one) & WORD, 23) * two + three
        place += 4
    for byte in data[place:]:
        found = _turned((found ^ byte * five) & WORD, 11) * one
    found &= WORD
    found = (found ^ found >> 33) * two & WORD
    found = (found ^ found >> 29) * three & WORD
    return found ^ found >> 32


def _turned(number: int, bits: int) -> int:
    """A 64-bit word rotated left."""
    number &= WORD
    return (number << bits | number >> 64 - bits) & WORD
