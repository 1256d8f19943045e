/*
 * room_text - reads an assignment such as "room=1.5GiB".
 */
#ifndef APM2_CLI_ROOM_TEXT_H
#define APM2_CLI_ROOM_TEXT_H

#include "services/cli/ops/base/error.h"

/* Whether the assignment is about the room, whatever follows its "=". */
bool parse_names_room(const char *assignment);

/* Reads "room=1.5GiB", and rounds it up to whole MiB. */
[[nodiscard]] enum apm_err parse_room(const char *assignment, uint32_t *ret_mib,
                                      struct command_error *ret_error);

#endif
