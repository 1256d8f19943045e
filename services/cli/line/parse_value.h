/*
 * parse_value - option values as numbers, durations and keys, with a message that
 * names the option.
 */
#ifndef APM2_CLI_PARSE_VALUE_H
#define APM2_CLI_PARSE_VALUE_H

#include "common/pure/base/hash.h"
#include "services/cli/line/say.h"

struct bounds {
    uint64_t min, max;
};

/* *ret_value keeps its default when the option was not given. */
[[nodiscard]] enum apm_err parse_u64(const struct invocation *invocation, enum option option,
                                     struct bounds bounds, uint64_t *ret_value,
                                     struct command_error *ret_error);

/* A duration as common/pure/base/quantity.h reads it: "500ms", "1h30m". */
[[nodiscard]] enum apm_err parse_ms(const struct invocation *invocation, enum option option,
                                    uint64_t *ret_ms, struct command_error *ret_error);

/* BAD_INPUT, in the terms of --ttl, for a duration that no lease can have. */
[[nodiscard]] enum apm_err parse_check_lease_ttl(uint64_t ttl_ms, struct command_error *ret_error);

/* An id of 64 hex digits as typed, in its one spelling. `label` names it in the error. */
[[nodiscard]] enum apm_err parse_hash(const char *text, const char *label,
                                      struct hash_text *ret_digits,
                                      struct command_error *ret_error);

/* USAGE if a name on the line is not UTF-8. jansson would drop it from a request, so that a
 * capability would lose its prefix. Paths may be any bytes. */
[[nodiscard]] enum apm_err parse_check_names(const struct invocation *invocation,
                                             struct command_error *ret_error);

const char *parse_prefix(const struct invocation *invocation);

/* USAGE if the first argument ends with a star, as a pattern would, unless --yes is given. */
[[nodiscard]] enum apm_err parse_check_no_pattern(const struct invocation *invocation,
                                                  struct command_error *ret_error);

/* Fills the invocation's target. Its texts are set even if a number is malformed. */
[[nodiscard]] enum apm_err parse_target(struct invocation *invocation,
                                        struct command_error *ret_error);

/* --seq, as N or record:N. The second form adds APM2_BY_NUMBER. Without the option, `ret_seq`
 * stays. */
[[nodiscard]] enum apm_err parse_seq(const struct invocation *invocation, uint64_t *ret_seq,
                                     struct command_error *ret_error);

#endif
