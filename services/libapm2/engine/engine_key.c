/* Takes up a key that has been put in the place of a rotated one. */
#include <sys/stat.h>

#include "services/libapm2/engine/engine.h"

/* The stamp saves decrypting the same file again, which would hold up all leases. */
void engine_key_read_again(struct engine_key *key)
{
    struct apm2_key *found = nullptr;
    struct stat status;

    /* A pipe has given its key, and reading it again could block. */
    if (key->path == nullptr || stat(key->path, &status) != 0 || !S_ISREG(status.st_mode))
        return;
    const struct file_version stamp = file_version_of(key->path);
    if (file_version_eq(&stamp, &key->stamp) || !apm2_key_read(key->path, &found, nullptr))
        return;
    key->stamp = stamp;
    if (!key_eq(&found->pair.public_key, &key->key.pair.public_key)) {
        key->key = *found;
        key->n_changes++;
    }
    apm2_key_close(&found);
}
