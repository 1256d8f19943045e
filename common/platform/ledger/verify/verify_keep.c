#include "common/platform/ledger/verify/verify_keep.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/hash.h"

constexpr unsigned KEEP_MS = 3000;

/* The bytes of this program's own structs: another version's do not fit. */
struct kept {
    struct hash digest; /* of what follows */
    char version[32];
    uint64_t size;
    uint64_t is_interrupted;
    struct walk_position at;
};

static struct hash digest_of(const struct kept *kept)
{
    return hash_bytes(span_of(kept->version, sizeof(*kept) - offsetof(struct kept, version)));
}

void verify_keep_open(struct verify_keep *keep, const char *dir, const struct hash *chain,
                      const char *node, bool is_new)
{
    *keep = (struct verify_keep){.is_new = is_new, .saved_ms = clock_mono_ms()};
    if (dir[0] != 0 && file_make_dirs(dir) == APM_OK)
        (void)snprintf(keep->path, sizeof(keep->path), "%s/verified-%.16s-%s", dir,
                       hash_to_text(chain).text, node);
}

static bool fits(const struct kept *kept)
{
    struct hash digest = digest_of(kept);

    return kept->size == sizeof(*kept) && hash_eq(&digest, &kept->digest) &&
           strncmp(kept->version, APM2_VERSION, sizeof(kept->version)) == 0;
}

bool verify_keep_load(const struct verify_keep *keep, struct walk_position *ret_position)
{
    struct buf file;

    if (keep->path[0] == 0 || file_read(keep->path, sizeof(struct kept), &file) != APM_OK)
        return false;
    struct kept *kept = mem_new(1, sizeof(*kept));
    if (file.size == sizeof(*kept))
        memcpy(kept, file.data, sizeof(*kept));
    bool is_good = fits(kept) && (kept->is_interrupted || keep->is_new);
    if (is_good)
        *ret_position = kept->at;
    free(kept);
    buf_release(&file);
    return is_good;
}

/* If that fails, the next run has more to do, and nothing else. */
static void save(const struct verify_keep *keep, const struct walk_position *position,
                 bool is_interrupted)
{
    struct kept *kept = mem_new(1, sizeof(*kept));

    (void)snprintf(kept->version, sizeof(kept->version), "%s", APM2_VERSION);
    kept->size = sizeof(*kept);
    kept->is_interrupted = is_interrupted;
    kept->at = *position;
    kept->digest = digest_of(kept);
    if (file_replace(keep->path, span_of(kept, sizeof(*kept))) != APM_OK)
        (void)unlink(keep->path);
    free(kept);
}

void verify_keep_block(struct verify_keep *keep, const struct walk_position *position)
{
    uint64_t now_ms = clock_mono_ms();

    if (keep->path[0] == 0 || now_ms < keep->saved_ms + KEEP_MS)
        return;
    save(keep, position, true);
    keep->saved_ms = clock_mono_ms();
}

void verify_keep_end(struct verify_keep *keep, const struct walk_position *position)
{
    if (keep->path[0] == 0)
        return;
    if (position != nullptr)
        save(keep, position, false);
    else
        (void)unlink(keep->path);
}
