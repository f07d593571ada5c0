// Takes the place of RocksDB's util/crc32c.cc in a release, and uses the CRC32C instruction if the processor has one.
// On x86-64 RocksDB makes that choice when it is compiled, so -msse4.2 would exclude old and some virtual processors.

#include <cstring>

#include "util/crc32c.h"
#define Extend ExtendInSoftware
#include "util/crc32c.cc"
#undef Extend

#ifdef __x86_64__
#include <cpuid.h>
#define FEATURE "crc32"
#define ADD_WORD __builtin_ia32_crc32di
#define ADD_BYTE __builtin_ia32_crc32qi
static bool HasInstruction() {
  unsigned eax, ebx, ecx, edx;
  return __get_cpuid(1, &eax, &ebx, &ecx, &edx) && (ecx & bit_SSE4_2);
}
#else
#include <sys/auxv.h>
#define FEATURE "crc"
#define ADD_WORD __builtin_arm_crc32cd
#define ADD_BYTE __builtin_arm_crc32cb
static bool HasInstruction() { return getauxval(AT_HWCAP) & HWCAP_CRC32; }
#endif

__attribute__((target(FEATURE))) static uint32_t ExtendInHardware(uint32_t crc, const char* data, size_t size) {
  uint32_t state = ~crc;
  size_t at = 0;
  for (uint64_t word; size - at >= sizeof word; at += sizeof word) {
    std::memcpy(&word, data + at, sizeof word);
    state = ADD_WORD(state, word);
  }
  for (; at < size; at++) state = ADD_BYTE(state, data[at]);
  return ~state;
}

uint32_t rocksdb::crc32c::Extend(uint32_t crc, const char* data, size_t size) {
  static const auto extend = HasInstruction() ? ExtendInHardware : ExtendInSoftware;
  return extend(crc, data, size);
}
