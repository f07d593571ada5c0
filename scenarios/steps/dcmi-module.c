/* A module for ipmi_sim, which has no DCMI. Without its headers the request cannot be read, so one answer serves both
 * questions: as a power reading it is 515 W, and as temperatures it has two of three sensors, at -30 and 24 degrees. */
#include <stdint.h>
#include <string.h>

typedef void handler(void *controller, void *request, uint8_t *answer, unsigned *length, void *data);
void ipmi_emu_register_group_extension_handler(uint8_t group, handler *, void *data);

static void answer_dcmi(void *controller, void *request, uint8_t *answer, unsigned *length, void *data) {
  static const uint8_t bytes[19] = {0, 0xdc, 3, 2, 0x80 | 30, 1, 24, 2, 99};
  memcpy(answer, bytes, *length = sizeof bytes);
}

int ipmi_sim_module_init(void *system, const char *options) {
  ipmi_emu_register_group_extension_handler(0xdc, answer_dcmi, NULL);
  return 0;
}
