/*
 * genesis_start - how a genesis document states the rules and parameters that a cluster starts
 * with. docs/reference/genesis.md describes both forms for users.
 *
 * The plain form has them in `rules_version` and `parameters`. Clients up to 0.3.0 refuse it if
 * the rules are newer than theirs.
 *
 * The compatible form keeps those two members within what 0.1.0 accepts. Each value that differs
 * is in a start entry: an element of `actors` with a key of zeros and the id "start:NAME=N".
 * Released clients never use `actors`. They refuse unknown members, and several of their commands
 * refuse unknown `schemas`, so the values have no other place.
 *
 * A released node would take the entries for grants, and follow the wrong rules. So the document
 * has more `actors` than its stated capabilities_max, and such a node refuses to start.
 */
#ifndef APM2_GENESIS_START_H
#define APM2_GENESIS_START_H

#include "common/platform/keys/genesis.h"

/* Turns a plan into the values that its compatible form states, start entries included. Returns
 * false if the actors leave no room for the entries. */
bool genesis_start_make_compatible(struct genesis *plan);

/* The member `parameters`, as a new reference. */
json_t *genesis_start_parameters_json(const struct genesis_parameters *parameters);

/* Reads the rules and parameters of either form, and removes the start entries from the actors,
 * which must have been read. Values that only a newer program can follow set `too_new`. */
[[nodiscard]] enum apm_err genesis_start_parse(const json_t *json, struct genesis *genesis,
                                               struct error_detail *ret_detail);

#endif
