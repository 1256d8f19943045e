/*
 * archive_record - finds a record or a bundle in an archive, and proves it. It needs only genesis.
 *
 * The file is verified up to the record, and on to the certified header that covers its outcome.
 */
#ifndef APM2_CLI_ARCHIVE_RECORD_H
#define APM2_CLI_ARCHIVE_RECORD_H

#include <jansson.h>

#include "services/cli/ops/base/target.h"

#define ARCHIVE_RECORD_UNPROVEN                                                                    \
    "the archive lacks the next blocks, which certify this outcome: their file is missing, or "    \
    "not written yet"

struct archive_record {
    json_t *json;   /* as a node answers `event get` */
    char *proof;    /* a proof's text, or nullptr if the archive ends too soon after the record */
    json_t *report; /* what that proof says */
};

struct archive_request {
    const char *folder;
    bool is_bundle;
    struct hash bundle;
    uint64_t seq;      /* otherwise: the record's number in the target's namespace */
    bool with_content; /* a bundle's proof always has it */
};

[[nodiscard]] enum apm_err archive_record_find(const struct target *target,
                                               const struct archive_request *request,
                                               struct archive_record *ret_record,
                                               struct command_error *ret_error);
void archive_record_release(struct archive_record *record);

#endif
