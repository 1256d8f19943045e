#include "common/platform/ledger/verify/verify_ahead.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

constexpr unsigned AHEAD_BLOCKS = 128;
constexpr unsigned AHEAD_THREADS_MAX = 16;

struct block_ahead {
    struct ledger_row row;
    struct checked_block checked;
    bool holds;
};

struct verify_ahead {
    const struct genesis *genesis;
    struct ledger_scan *scan;
    struct validator_set set; /* that they were checked by */
    uint32_t n;
    atomic_uint next; /* to be checked */
    struct block_ahead blocks[AHEAD_BLOCKS];
};

struct verify_ahead *verify_ahead_new(const struct genesis *genesis, struct ledger_scan *scan)
{
    struct verify_ahead *ahead = mem_new(1, sizeof(*ahead));
    ahead->genesis = genesis;
    ahead->scan = scan;
    return ahead;
}

static void forget(struct verify_ahead *ahead)
{
    for (uint32_t i = 0; i < ahead->n; i++)
        free(ahead->blocks[i].checked.bundles);
    ahead->n = 0;
}

void verify_ahead_destroy(struct verify_ahead **ahead)
{
    if (*ahead == nullptr)
        return;
    forget(*ahead);
    free(*ahead);
    *ahead = nullptr;
}

static void *check(void *argument)
{
    struct verify_ahead *ahead = argument;
    struct block_fault ignored;
    uint32_t i;
    while ((i = atomic_fetch_add(&ahead->next, 1)) < ahead->n) {
        struct block_ahead *block = &ahead->blocks[i];
        block->checked.set = &ahead->set;
        /* The walk only comes to this block if that proof holds. */
        if (i >= 2)
            block->checked.known = ahead->blocks[i - 2].row.proof;
        block->holds = verify_block(ahead->genesis, &block->row, &block->checked, &ignored);
    }
    return nullptr;
}

static void check_all(struct verify_ahead *ahead)
{
    pthread_t threads[AHEAD_THREADS_MAX];
    long n_processors = sysconf(_SC_NPROCESSORS_ONLN);
    uint32_t n = 0;
    atomic_store(&ahead->next, 0);
    while (n + 1 < ahead->n && n + 1 < n_processors && n < AHEAD_THREADS_MAX &&
           pthread_create(&threads[n], nullptr, check, ahead) == 0)
        n++;
    (void)check(ahead);
    while (n > 0)
        MUST(pthread_join(threads[--n], nullptr) == 0);
}

/* False: the walk has to say what is wrong with it. */
static bool add(struct verify_ahead *ahead, const struct ledger_row *row)
{
    if (row->proposal.size == 0 || row->n_bundles > BLOCK_BUNDLES_MAX)
        return false;
    struct block_ahead *block = &ahead->blocks[ahead->n++];
    *block = (struct block_ahead){.row = *row};
    block->checked.bundles = mem_new(row->n_bundles + 1, sizeof(struct bundle_view));
    return true;
}

static void prepare(struct verify_ahead *ahead, const struct ledger_row *row,
                    const struct validator_set *set)
{
    struct ledger_row next = *row;
    uint32_t i = 0;
    forget(ahead);
    ahead->set = *set;
    while (add(ahead, &next) && ahead->n < AHEAD_BLOCKS &&
           ledger_scan_look_ahead(ahead->scan, i++, &next) && next.height == row->height + i)
        ;
    check_all(ahead);
}

const struct checked_block *verify_ahead_take(struct verify_ahead *ahead,
                                              const struct ledger_row *row,
                                              const struct validator_set *set)
{
    uint64_t at = row->height - ahead->blocks[0].row.height;
    if (at >= ahead->n || ahead->set.epoch != set->epoch) {
        prepare(ahead, row, set);
        at = 0;
    }
    return at < ahead->n && ahead->blocks[at].holds ? &ahead->blocks[at].checked : nullptr;
}
