/*
 * move_spool - keeps the values of a move, which arrive by name and are written by age.
 *
 * The first 32 MiB stay in memory. The rest goes into a file without a name in TMPDIR or /var/tmp,
 * which ends with the process. Values that the file cannot take stay in memory too.
 */
#ifndef APM2_MOVE_SPOOL_H
#define APM2_MOVE_SPOOL_H

#include "services/cli/ops/base/error.h"

/* Zeroed, it is empty. */
struct move_spool {
    uint64_t memory_bytes, file_bytes;
    uint8_t *buffer; /* for one value of the file; nullptr: there is no file */
    int fd;
    bool has_failed; /* the file takes no more */
};

struct spooled_value {
    uint8_t *bytes; /* nullptr: it is in the file. Its holder frees it with free(). */
    uint64_t offset;
    size_t size;
};

/* Copies the value, which has at most OBJECT_VALUE_MAX bytes. */
struct spooled_value move_spool_add(struct move_spool *spool, struct span value);
/* The result is valid until the next call. It is empty after an error. */
struct span move_spool_read(const struct move_spool *spool, const struct spooled_value *value,
                            struct command_error *ret_error);
void move_spool_release(struct move_spool *spool);

#endif
