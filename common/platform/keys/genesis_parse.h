/*
 * genesis_parse - the inside of genesis.h: the document's form, without signatures.
 */
#ifndef APM2_GENESIS_PARSE_H
#define APM2_GENESIS_PARSE_H

#include "common/platform/keys/genesis.h"

/* Fills in everything, the derived fields too. All but the T0 signatures is checked. */
[[nodiscard]] enum apm_err genesis_parse(const json_t *json, struct genesis *ret_genesis,
                                         struct error_detail *ret_detail);

/* The same, but rules and parameters that are newer than this program only set `too_new`. */
[[nodiscard]] enum apm_err genesis_parse_as_client(const json_t *json, struct genesis *ret_genesis,
                                                   struct error_detail *ret_detail);

/* No two validators, T0 keys, capabilities or schemas that must differ are alike. */
[[nodiscard]] enum apm_err genesis_check_unique(const struct genesis *genesis,
                                                struct error_detail *ret_detail);

/* The T0 set alone. */
bool genesis_parse_t0(const json_t *json, struct genesis *ret_genesis);

#endif
