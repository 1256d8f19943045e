/*
 * private_file - reads a small file that holds a secret, if nobody else can.
 *
 * One that group or others may touch is refused, and one of another user, except to root in a
 * folder of that user.
 */
#ifndef APM2_PRIVATE_FILE_H
#define APM2_PRIVATE_FILE_H

#include "common/platform/os/explain.h"
#include "common/pure/base/ids.h"

#define PRIVATE_FILE_BYTES_MAX 16384u

struct private_file {
    uint8_t bytes[PRIVATE_FILE_BYTES_MAX];
    size_t size;
};

enum private_file_guard {
    PRIVATE_FILE_CHECKED,
    /* For an actor's key. It may also be an inherited pipe, or a mounted secret: a file of root
     * that its group can read, or that anybody can read on a read-only mount. */
    PRIVATE_FILE_PROVIDED,
    PRIVATE_FILE_GUARDED, /* the service manager keeps others away, by means the mode can't show */
    PRIVATE_FILE_UNCHECKED, /* to look for a public key: any mode and owner, and a pipe as well */
};

/* NOT_FOUND, DENIED, or KEY_FILE with the reason and what to type. What is longer is cut. The
 * caller wipes it in any case. */
[[nodiscard]] enum apm_err private_file_read(const char *path, enum private_file_guard guard,
                                             struct private_file *ret_file,
                                             struct error_detail *ret_detail);
void private_file_wipe(struct private_file *file);

/* The descriptor that a path such as /dev/stdin or /dev/fd/63 names, or -1. */
int private_file_descriptor(const char *path);

static inline struct span private_file_text(const struct private_file *file)
{
    return span_of(file->bytes, file->size);
}

#endif
