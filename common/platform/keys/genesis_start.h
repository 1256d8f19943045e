/*
 * genesis_start - how a genesis document states the rules and parameters that a cluster starts
 * with. docs/reference/genesis.md describes both forms for users.
 *
 * The plain form has them in `rules_version` and `parameters`.
 *
 * Versions 0.4.0 and 0.5.0 wrote the compatible form, which is still read. It keeps those two
 * members within what 0.1.0 accepts. Each value that differs is in a start entry: an element of
 * `actors` with a key of zeros and the id "start:NAME=N".
 */
#ifndef APM2_GENESIS_START_H
#define APM2_GENESIS_START_H

#include "common/platform/keys/genesis.h"

/* The member `parameters`, as a new reference. */
json_t *genesis_start_parameters_json(const struct genesis_parameters *parameters);

/* Reads the rules and parameters of either form, and removes the start entries from the actors,
 * which must have been read. Values that only a newer program can follow set `too_new`. */
[[nodiscard]] enum apm_err genesis_start_parse(const json_t *json, struct genesis *genesis,
                                               struct error_detail *ret_detail);

#endif
