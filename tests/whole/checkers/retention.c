#include "tests/whole/checkers/retention.h"

#include <inttypes.h>
#include <stdlib.h>

#include "tests/whole/checkers/history.h"
#include "tests/whole/database/server.h"
#include "tests/whole/system/disk.h"

#define ARCHIVE_PREFIX "/archive/blocks-"
/* Right clocks are this close to the true time. */
constexpr unsigned CLOCK_ERROR_MS = 200;

/* A faulty leader can put the time of blocks a little ahead, and every node believes it. */
static bool is_kept(const struct kept_history *kept, uint64_t height)
{
    const uint64_t now_ms = true_wall_ms() + history.lead_ms + CLOCK_ERROR_MS;

    return height > 0 && (now_ms - history.blocks[height].time_ms < kept->age_ms ||
                          history.height - height < kept->n_blocks);
}

/* The highest block up to `height` that no file of its archive has, or 0. */
static uint64_t find_unarchived(const struct site *site, uint64_t height)
{
    const struct disk_name *names = site->host->disk->names;

    for (const struct disk_name *name = names, *next; name != nullptr; name = next) {
        char *rest = nullptr;
        next = name->next;
        if (name->inode == nullptr || !has_prefix(name->path, ARCHIVE_PREFIX))
            continue;
        const uint64_t first = strtoull(name->path + strlen(ARCHIVE_PREFIX), &rest, 10);
        if (first <= height && height <= strtoull(rest + 1, &rest, 10) &&
            strcmp(rest, ".apm2") == 0) {
            height = first - 1;
            next = names;
        }
    }
    return height;
}

void check_pruning(const struct site *site, uint64_t old_floor, uint64_t floor)
{
    if (is_kept(&site->least_kept, floor))
        violation("history kept", "%s prunes block %" PRIu64 ", which its settings keep",
                  site->host->name, floor);
    if (site->least_kept.has_archive && find_unarchived(site, floor) > old_floor)
        violation("history kept", "%s prunes block %" PRIu64 ", which its archive lacks",
                  site->host->name, find_unarchived(site, floor));
}

void note_taken_state(struct site *site, uint64_t height)
{
    site->taken_height = height;
    situation("only its archive needs the blocks below the state that a node takes",
              site->kept.has_archive && !is_kept(&site->kept, height));
}

static bool takes_part(const struct site *site)
{
    return !site->is_removed && !(site->is_faulty && run.has_lasting_faults);
}

static uint64_t floor_of(const struct site *site)
{
    return tables_last(server_of(site->host)->tables, T_FLOOR);
}

uint64_t find_missing_block(const struct site *site)
{
    uint64_t height = floor_of(site);

    for (const struct site *peer = run.sites; peer < run.sites + run.n_sites; peer++)
        situation("a peer still has a block below the state that a node took",
                  peer != site && floor_of(peer) < site->taken_height);
    if (!is_kept(&site->kept, height))
        height = site->kept.has_archive ? find_unarchived(site, height) : 0;
    for (const struct site *peer = run.sites; peer < run.sites + run.n_sites; peer++)
        if (takes_part(site) && takes_part(peer) && floor_of(peer) < height)
            return height;
    return 0;
}
