/*
 * raise_limit - what `governance set-parameter` says about a limit before it proposes the change.
 *
 * `body` is a node's answer to the question `parameters`.
 */
#ifndef APM2_CLI_RAISE_LIMIT_H
#define APM2_CLI_RAISE_LIMIT_H

#include <jansson.h>

#include "common/pure/governance/limit.h"
#include "services/cli/ops/base/target.h"

/* The assignment names a limit (MUST). USAGE: its value is no number, or too high. */
[[nodiscard]] enum apm_err raise_limit_parse(const char *assignment,
                                             struct limit_choice *ret_choice,
                                             struct command_error *ret_error);

/* REJECTED: the limit is higher already. */
[[nodiscard]] enum apm_err raise_limit_check(const json_t *body, const struct limit_choice *choice,
                                             struct command_error *ret_error);

#define RAISE_NOTE_BYTES 256u

/* False: no other limit keeps the new value from being used. */
bool raise_limit_note(const json_t *body, const struct limit_choice *choice,
                      char ret_note[RAISE_NOTE_BYTES]);

/* The largest room, in MiB, that the limits in `body` provide. */
uint32_t raise_limit_room(const json_t *body);

/* A script for an earlier release may raise the room to less than a new cluster has from the start.
 * That must not fail as a lowering, so the value in force takes its place. Returns the assignment
 * to propose. */
#define RAISE_ASSIGNMENT_BYTES 64u
const char *raise_limit_keep_default(const json_t *body, const char *assignment,
                                     char ret_text[RAISE_ASSIGNMENT_BYTES]);

#endif
