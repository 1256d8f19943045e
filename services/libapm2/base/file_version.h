/*
 * file_version - tells whether a file has been replaced or changed.
 */
#ifndef APM2_FILE_VERSION_H
#define APM2_FILE_VERSION_H

#include <stdint.h>

/* Zeroed: the file cannot be seen. */
struct file_version {
    uint64_t device, inode, size, changed_ns;
};

struct file_version file_version_of(const char *path);
/* False if the file cannot be seen. */
bool file_version_eq(const struct file_version *a, const struct file_version *b);

#endif
