/* Takes up a key that has been put in the place of a rotated one. */
#include <sys/stat.h>

#include "services/libapm2/engine/engine.h"

struct file_version file_version_of(const char *path)
{
    struct stat status;

    if (stat(path, &status) != 0)
        return (struct file_version){0};
    return (struct file_version){
        .device = status.st_dev,
        .inode = status.st_ino,
        .size = (uint64_t)status.st_size,
        .changed_ns =
            (uint64_t)status.st_ctim.tv_sec * 1000000000u + (uint64_t)status.st_ctim.tv_nsec,
    };
}

bool file_version_eq(const struct file_version *a, const struct file_version *b)
{
    return a->inode != 0 && memcmp(a, b, sizeof(*a)) == 0;
}

/* The stamp saves decrypting the same file again, which would hold up all leases. */
void engine_key_read_again(struct engine_key *key)
{
    struct apm2_key *found = NULL;
    struct stat status;

    /* A pipe has given its key, and reading it again could block. */
    if (key->path == NULL || stat(key->path, &status) != 0 || !S_ISREG(status.st_mode))
        return;
    const struct file_version stamp = file_version_of(key->path);
    if (file_version_eq(&stamp, &key->stamp) || !apm2_key_read(key->path, &found, NULL))
        return;
    key->stamp = stamp;
    if (!key_eq(&found->pair.public_key, &key->key.pair.public_key)) {
        key->key = *found;
        key->n_changes++;
    }
    apm2_key_close(&found);
}
