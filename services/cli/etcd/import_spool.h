/*
 * import_spool - keeps the values of an import, which arrive by name and are written by age.
 *
 * The first 32 MiB stay in memory. The rest goes into a file without a name in TMPDIR or /var/tmp,
 * which ends with the process. Values that the file cannot take stay in memory too.
 */
#ifndef APM2_IMPORT_SPOOL_H
#define APM2_IMPORT_SPOOL_H

#include "services/cli/line/say.h"

/* Zeroed, it is empty. */
struct import_spool {
    uint64_t memory_bytes, file_bytes;
    uint8_t *buffer; /* for one value of the file; NULL: there is no file */
    int fd;
    bool has_failed; /* the file takes no more */
};

struct spooled_value {
    uint8_t *bytes; /* NULL: it is in the file. Its holder frees it with free(). */
    uint64_t offset;
    size_t size;
};

/* Takes over `bytes`, of which there are at most OBJECT_VALUE_MAX. */
struct spooled_value import_spool_add(struct import_spool *spool, uint8_t *bytes, size_t size);
/* The result is valid until the next call. It is empty after an error. */
struct span import_spool_read(const struct import_spool *spool, const struct spooled_value *value,
                              struct command_error *ret_error);
void import_spool_release(struct import_spool *spool);

#endif
