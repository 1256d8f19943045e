/*
 * local_board - reads the board of proposals over a node's local sockets.
 *
 * It blocks, so it must not run in the gateway's loop.
 */
#ifndef APM2_NATIVE_LOCAL_BOARD_H
#define APM2_NATIVE_LOCAL_BOARD_H

#include <jansson.h>
#include <stdint.h>

#include "common/platform/os/explain.h"

/* `name` is "host", a name in the contexts file, or a development cluster's directory. The first
 * node that answers by deadline_ms (clock_mono_ms) counts. Returns a new array of the API's
 * proposals, or nullptr. */
json_t *local_board_list(const char *name, uint64_t deadline_ms, struct error_detail *ret_detail);

#endif
