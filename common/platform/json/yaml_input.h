/*
 * yaml_input - a YAML document that a person hands in, as JSON.
 *
 * Scalars are those of YAML 1.2, so `no` and `2027-01-04` are strings. Aliases and merge keys work.
 */
#ifndef APM2_YAML_INPUT_H
#define APM2_YAML_INPUT_H

#include <jansson.h>

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

/* A new reference, in which aliases share their values. BAD_INPUT or TOO_LARGE names the line.
 * After success the detail is empty, or has a doubt: the first scalar that was read as text
 * although its author hardly meant that, such as .inf or a key that is indented with no-break
 * spaces. The values may take as much memory as those of dense JSON (json_read.h). */
[[nodiscard]] enum apm_err yaml_input_parse(struct span text, json_t **ret_json,
                                            struct error_detail *ret_detail);

#endif
