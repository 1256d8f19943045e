/*
 * wire_print - any message as text, for the simulator's traces and for tests.
 */
#ifndef APM2_TEST_WIRE_PRINT_H
#define APM2_TEST_WIRE_PRINT_H

#include "common/pure/wire/wire.h"

/* Prints {"id": ..., fields} in at most `capacity` bytes with the final zero, and returns the
 * length. A longer text is cut, and ends with "...". */
size_t wire_print(const struct wire_message *message, char *out, size_t capacity);

#endif
