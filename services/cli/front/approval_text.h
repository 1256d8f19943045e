/*
 * approval_text - a request as its approvers read it.
 *
 * The requester chooses every byte of a request, and may want it to look harmless. So invisible
 * characters are escaped, everything in the request is shown, and nothing is shortened.
 * Strings are quoted as bash reads them.
 */
#ifndef APM2_CLI_APPROVAL_TEXT_H
#define APM2_CLI_APPROVAL_TEXT_H

#include <jansson.h>

#include "common/platform/os/buf.h"
#include "common/pure/event/event.h"
#include "services/cli/ops/cluster/key_names.h"

/* A new array of the arguments. One that is not UTF-8 becomes {"hex": ...}. */
json_t *approval_command_json(char *const *argv);

/* People paste an id into commands, and a plain step may give a request any name. */
struct shown_id {
    char text[4 * OBJECT_NAME_MAX + 3];
};
struct shown_id approval_shown_id(const json_t *approval);

/* Appends a line "name   value" for each value in the request's payload. */
void approval_request_text(const json_t *request, struct buf *text);
/* Appends the command, or else the values, on one line. */
void approval_request_summary(const json_t *request, struct buf *text);

/* An approval as apm2_call_approval gives it. */
void approval_print(const json_t *approval);

/* `n_digits` is as in key_label. */
struct key_label approval_requester(const json_t *approval, int n_digits);

#endif
