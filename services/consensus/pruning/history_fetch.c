#include "services/consensus/pruning/history_fetch.h"

#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/fetch/history.h"

constexpr int LOOK_MS = 200;
/* For an anchor or stamps. This and the next time do not run while an answer may be arriving. */
constexpr unsigned SHORT_PATIENCE_MS = 8000;
/* For peers that have let their last request run out. */
constexpr unsigned SILENT_PATIENCE_MS = 2000;
/* For all blocks of a source together. Each byte earns a little of it back, to pay for distance. */
constexpr unsigned PATIENCE_MS = 30000;
constexpr unsigned EARNING_BYTES_PER_MS = 256;
constexpr unsigned LAST_RESORT_BYTES_PER_MS = 16;
/* A peer that has sent this much without answering is not answering. */
constexpr unsigned ARRIVING_BYTES_MAX = 2 * FRAME_BYTES_MAX;

struct history_answer {
    uint64_t first, size;
    struct buf bytes;
    uint64_t arrived_bytes,
        asked_bytes; /* the loop's own: from this peer, until now and until asked */
};

struct history_fetch {
    const struct prune_progress *progress;
    uint32_t n_faulty;
    int loop_fd, thread_fd;
    _Atomic uint64_t peers, outpaced, silent;
    _Atomic uint64_t held_ms; /* for how long answers have been arriving, in all */
    uint64_t looked_ms;       /* the loop's own */

    pthread_mutex_t lock; /* of the next four; an answer does not change until the next request */
    struct wire_history_request request;
    uint64_t unsent, awaited, unread; /* peers, a bit each */
    struct history_answer answers[VALIDATORS_MAX];

    /* The thread's own. */
    uint32_t source;
    bool is_last_resort;
    uint64_t patience_ms;
    struct stamp_tally tally;
};

struct history_fetch *history_fetch_new(const struct prune_progress *progress, uint32_t n_faulty,
                                        uint64_t silent)
{
    struct history_fetch *fetch = mem_new(1, sizeof(*fetch));

    fetch->silent = silent;
    fetch->progress = progress;
    fetch->n_faulty = n_faulty;
    fetch->request.request = clock_mono_us(); /* above those of earlier jobs */
    fetch->loop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    fetch->thread_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    MUST(pthread_mutex_init(&fetch->lock, nullptr) == 0);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        buf_init(&fetch->answers[i].bytes, FRAME_BYTES_MAX);
    if (fetch->loop_fd < 0 || fetch->thread_fd < 0)
        history_fetch_destroy(&fetch);
    return fetch;
}

void history_fetch_destroy(struct history_fetch **fetch)
{
    if (*fetch == nullptr)
        return;
    if ((*fetch)->loop_fd >= 0)
        close((*fetch)->loop_fd);
    if ((*fetch)->thread_fd >= 0)
        close((*fetch)->thread_fd);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++)
        buf_release(&(*fetch)->answers[i].bytes);
    (void)pthread_mutex_destroy(&(*fetch)->lock);
    free(*fetch);
    *fetch = nullptr;
}

/* ---- the loop ---- */

int history_fetch_fd(const struct history_fetch *fetch)
{
    return fetch->loop_fd;
}

uint64_t history_fetch_silent(const struct history_fetch *fetch)
{
    return fetch->silent;
}

void history_fetch_watch(struct history_fetch *fetch, uint64_t peers, const struct inflow *inflow)
{
    uint64_t arriving = 0;

    fetch->peers = peers;
    fetch->outpaced = inflow_left(inflow);
    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        struct history_answer *answer = &fetch->answers[i];
        answer->arrived_bytes = inflow->peers[i].arrived_bytes;
        if (answer->arrived_bytes < answer->asked_bytes + ARRIVING_BYTES_MAX)
            arriving |= inflow->delivering & bit_u64(i);
    }
    MUST(pthread_mutex_lock(&fetch->lock) == 0);
    arriving &= fetch->awaited & ~fetch->unsent;
    MUST(pthread_mutex_unlock(&fetch->lock) == 0);
    if (arriving != 0)
        fetch->held_ms += min_u64(inflow->looked_ms - fetch->looked_ms, 2 * INFLOW_LOOK_MS);
    fetch->looked_ms = inflow->looked_ms;
}

uint64_t history_fetch_take(struct history_fetch *fetch, struct wire_history_request *ret_request)
{
    (void)eventfd_read(fetch->loop_fd, &(eventfd_t){0});
    MUST(pthread_mutex_lock(&fetch->lock) == 0);
    const uint64_t to = fetch->unsent;
    fetch->unsent = 0;
    *ret_request = fetch->request;
    MUST(pthread_mutex_unlock(&fetch->lock) == 0);
    for (uint32_t i = 0; i < VALIDATORS_MAX && to != 0; i++)
        fetch->answers[i].asked_bytes = fetch->answers[i].arrived_bytes;
    return to;
}

void history_fetch_hear(struct history_fetch *fetch, uint32_t from,
                        const struct wire_history *answer)
{
    struct history_answer *kept = &fetch->answers[from];
    const uint64_t bit = UINT64_C(1) << from;

    MUST(pthread_mutex_lock(&fetch->lock) == 0);
    if (answer->request == fetch->request.request && (fetch->awaited & bit) != 0) {
        kept->first = answer->first;
        kept->size = answer->size;
        buf_clear(&kept->bytes);
        (void)buf_append_span(&kept->bytes, answer->bytes);
        fetch->awaited &= ~bit;
        fetch->silent &= ~bit;
        fetch->unread |= bit;
        (void)eventfd_write(fetch->thread_fd, 1);
    }
    MUST(pthread_mutex_unlock(&fetch->lock) == 0);
}

/* ---- the thread ---- */

/* A clock that stands still while an answer is arriving. */
static uint64_t waited_ms(const struct history_fetch *fetch)
{
    const uint64_t held_ms = fetch->held_ms;

    return clock_mono_ms() - held_ms;
}

static bool is_source_left(const struct history_fetch *fetch)
{
    return !fetch->is_last_resort && (fetch->outpaced & bit_u64(fetch->source)) != 0;
}

static void ask(struct history_fetch *fetch, uint64_t to, struct wire_history_request request)
{
    MUST(pthread_mutex_lock(&fetch->lock) == 0);
    request.request = fetch->request.request + 1;
    fetch->request = request;
    fetch->unsent = fetch->awaited = to & fetch->peers;
    fetch->unread = 0;
    MUST(pthread_mutex_unlock(&fetch->lock) == 0);
    (void)eventfd_write(fetch->loop_fd, 1);
}

/* nullptr: no further one comes in time. If only silent peers are awaited, `silent_ms` is the end.
 */
static const struct history_answer *next_answer(struct history_fetch *fetch, uint64_t until_ms,
                                                uint64_t silent_ms)
{
    for (;;) {
        MUST(pthread_mutex_lock(&fetch->lock) == 0);
        const uint64_t unread = fetch->unread, awaited = fetch->awaited;
        fetch->unread &= unread - 1;
        MUST(pthread_mutex_unlock(&fetch->lock) == 0);
        if (unread != 0)
            return &fetch->answers[__builtin_ctzll(unread)];
        if ((awaited & fetch->peers) == 0 || fetch->progress->is_cancelled ||
            (awaited == bit_u64(fetch->source) && is_source_left(fetch)))
            return nullptr;
        if (waited_ms(fetch) >=
            ((awaited & fetch->peers & ~fetch->silent) != 0 ? until_ms : silent_ms)) {
            fetch->silent |= awaited;
            return nullptr;
        }
        (void)poll(&(struct pollfd){.fd = fetch->thread_fd, .events = POLLIN}, 1, LOOK_MS);
        (void)eventfd_read(fetch->thread_fd, &(eventfd_t){0});
    }
}

/* nullptr after a failure. */
static const struct history_answer *ask_source(struct history_fetch *fetch,
                                               struct wire_history_request request,
                                               struct ledger_error *error)
{
    const uint64_t began_ms = waited_ms(fetch);

    ask(fetch, UINT64_C(1) << fetch->source, request);
    const uint64_t until_ms =
        began_ms + (request.kind == HISTORY_BLOCKS ? fetch->patience_ms : SHORT_PATIENCE_MS);
    const struct history_answer *answer = next_answer(
        fetch, until_ms, fetch->is_last_resort ? until_ms : began_ms + SILENT_PATIENCE_MS);
    if (answer == nullptr) {
        (void)ledger_fail(error, APM_ERR_TIMED_OUT,
                          is_source_left(fetch) ? "it is much slower than another peer"
                                                : "it does not answer in time");
        return nullptr;
    }
    if (answer->first == 0) {
        (void)ledger_fail(error, APM_ERR_NOT_FOUND, "it lacks these blocks");
        return nullptr;
    }
    const uint64_t took_ms = max_u64(waited_ms(fetch), began_ms) - began_ms;
    const uint64_t left_ms = (fetch->patience_ms > took_ms ? fetch->patience_ms - took_ms : 0) +
                             answer->bytes.size / (fetch->is_last_resort ? LAST_RESORT_BYTES_PER_MS
                                                                         : EARNING_BYTES_PER_MS);
    fetch->patience_ms = left_ms < PATIENCE_MS ? left_ms : PATIENCE_MS;
    return answer;
}

static enum apm_err confirm_stamps(struct history_fetch *fetch, struct ledger_error *error)
{
    struct stamp_tally *tally = &fetch->tally;
    const uint64_t began_ms = waited_ms(fetch);

    ask(fetch, ~(UINT64_C(1) << fetch->source),
        (struct wire_history_request){0, HISTORY_STAMPS, tally->first, tally->first + tally->n - 1,
                                      0});
    while (!stamp_tally_is_confirmed(tally, fetch->n_faulty)) {
        const struct history_answer *answer =
            next_answer(fetch, began_ms + SHORT_PATIENCE_MS, began_ms + SILENT_PATIENCE_MS);
        if (answer == nullptr)
            break;
        stamp_tally_hear(tally, answer->first, buf_span(&answer->bytes));
    }
    if (fetch->progress->is_cancelled)
        return ledger_fail(error, APM_ERR_CLOSED, "it was interrupted");
    const uint64_t doubted = stamp_tally_doubted(tally, fetch->n_faulty);
    return doubted == 0 ? APM_OK
                        : ledger_fail(error, APM_ERR_CORRUPT,
                                      "another peer has another state root or time for block %llu",
                                      (unsigned long long)doubted);
}

static enum apm_err is_malformed(struct ledger_error *error)
{
    return ledger_fail(error, APM_ERR_CORRUPT, "its answer is malformed");
}

static enum apm_err begin(void *context, uint64_t last, struct anchor *ret_from,
                          struct ledger_error *error)
{
    struct history_fetch *fetch = context;
    const struct history_answer *answer =
        ask_source(fetch, (struct wire_history_request){0, HISTORY_ANCHOR, last, last, 0}, error);

    if (answer == nullptr)
        return error->err;
    ret_from->height = 0;
    if (answer->bytes.size == 0)
        return APM_OK;
    if (!anchor_decode(buf_span(&answer->bytes), ret_from))
        return is_malformed(error);
    fetch->tally = (struct stamp_tally){.first = ret_from->height, .n = 1};
    fetch->tally.claimed[0] = history_stamp_of(&ret_from->authority_root, ret_from->time_ms);
    return confirm_stamps(fetch, error);
}

static enum apm_err read_page(void *context, uint64_t first, uint64_t last, struct buf *ret_page,
                              struct ledger_error *error)
{
    struct history_fetch *fetch = context;
    struct stamp_tally *tally = &fetch->tally;
    const struct history_answer *answer;
    struct dumped_block block;

    do {
        answer = ask_source(
            fetch, (struct wire_history_request){0, HISTORY_BLOCKS, first, last, ret_page->size},
            error);
        if (answer == nullptr)
            return error->err;
        if (answer->bytes.size == 0 || !buf_append_span(ret_page, buf_span(&answer->bytes)))
            return is_malformed(error);
    } while (ret_page->size < answer->size);
    *tally = (struct stamp_tally){.first = first};
    for (struct span rest = buf_span(ret_page); rest.size > 0;) {
        /* The other peers read no more than a true page holds, and could not contradict the rest.
         */
        if (tally->n == RANGE_BLOCKS_MAX ||
            (tally->n > 0 && ret_page->size > RANGE_ANSWER_READ_MAX) ||
            !history_page_take(&rest, &block))
            return is_malformed(error);
        tally->claimed[tally->n++] = history_stamp_of(&block.row.authority_root, block.row.time_ms);
    }
    return confirm_stamps(fetch, error);
}

struct history_source history_fetch_from(struct history_fetch *fetch, uint32_t peer,
                                         bool is_last_resort)
{
    fetch->source = peer;
    fetch->is_last_resort = is_last_resort;
    fetch->patience_ms = PATIENCE_MS;
    return (struct history_source){fetch, begin, read_page};
}
