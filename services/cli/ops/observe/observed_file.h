/*
 * observed_file - files as evidence: a value records a file's hash and size, and may carry its
 * content.
 */
#ifndef APM2_CLI_OBSERVED_FILE_H
#define APM2_CLI_OBSERVED_FILE_H

#include "services/cli/ops/observe/observer.h"

struct measured_file {
    char sha256[65];
    uint64_t size;
    struct buf content; /* complete unless it has overflowed; release it also after an error */
};

/* Reads the file, of which "-" is standard input, and adds its record to `json`. Without a
 * `location`, the file has to be small enough to be carried. */
[[nodiscard]] enum apm_err observed_file_describe(const char *path, const char *location,
                                                  struct measured_file *file, json_t *json,
                                                  struct command_error *error);

/* Compares the file with what is recorded under the observer's id. The result is a new object with
 * "matches", "kind", "sha256", "size" and "nodes", or nullptr after an error. REJECTED: it differs.
 */
json_t *observed_file_check(struct observer *observer, const char *path);

#endif
