#include "services/consensus/evidence/signed_history.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Ranks remembered, and bytes of one message. */
struct form {
    enum wire_id what;
    uint32_t depth;
    uint32_t bytes_max;
};

static const struct form forms[] = {
    {WIRE_vote, 1024, 272},
    {WIRE_commit_vote, 1024, 176},
    {WIRE_timeout, 64, 176},
    {WIRE_signed_header, 512, 640},
};

#define FORMS N_ELEMENTS(forms)

/* Above this many validators each is remembered a quarter as long. */
constexpr unsigned VALIDATORS_FEW = 16;

struct entry_head {
    struct rank rank;
    uint32_t size; /* 0: free */
};

/* This part of the places is for ranks beyond reach. */
constexpr unsigned BEYOND_PART = 4;

/* How high a validator had come, once a second: the oldest entry tells its rank at that time. */
constexpr unsigned MARKS = 6;
#define MARK_MS (SIGNED_HISTORY_OLD_MS / (MARKS - 1))

struct track {
    struct rank newest;
    struct {
        struct rank rank;
        uint64_t at_ms;
    } marks[MARKS]; /* newest first */
    struct entry_head *heads;
    uint8_t *bytes;
};

struct signed_history {
    uint32_t n_validators;
    uint32_t depths[FORMS];
    struct rank highest; /* within reach */
    uint64_t n;
    struct track *tracks; /* n_validators rows of FORMS */
};

struct signed_history *signed_history_new(uint32_t n_validators)
{
    struct signed_history *history = mem_new(1, sizeof(*history));

    history->n_validators = n_validators;
    history->tracks = mem_new((size_t)n_validators * FORMS, sizeof(*history->tracks));
    for (uint32_t f = 0; f < FORMS; f++) {
        uint32_t depth = forms[f].depth / (n_validators > VALIDATORS_FEW ? 4 : 1);
        history->depths[f] = depth;
        for (uint32_t v = 0; v < n_validators; v++) {
            struct track *track = &history->tracks[v * FORMS + f];
            track->heads = mem_new(depth, sizeof(*track->heads));
            track->bytes = mem_new(depth, forms[f].bytes_max);
        }
    }
    return history;
}

void signed_history_destroy(struct signed_history **history)
{
    if (*history == nullptr)
        return;
    for (size_t i = 0; i < (size_t)(*history)->n_validators * FORMS; i++) {
        free((*history)->tracks[i].heads);
        free((*history)->tracks[i].bytes);
    }
    free((*history)->tracks);
    free(*history);
    *history = nullptr;
}

/* FORMS: a type that is not watched. */
static uint32_t form_of(enum wire_id what)
{
    uint32_t f = 0;

    while (f < FORMS && forms[f].what != what)
        f++;
    return f;
}

void signed_history_reach(struct signed_history *history, struct rank highest)
{
    history->highest = highest;
}

/* The ranks of a term lie side by side. Terms are spread so that they do not overwrite each
 * other. */
static uint32_t place_in(const struct signed_history *history, uint32_t form, struct rank rank,
                         bool is_beyond)
{
    uint64_t spread = rank.epoch * 131 + rank.term * 37 + rank.seq;
    uint32_t n_beyond = history->depths[form] / BEYOND_PART;
    uint32_t n_within = history->depths[form] - n_beyond;

    return (uint32_t)(is_beyond ? n_within + spread % n_beyond : spread % n_within);
}

/* Where the rank is, or else where it belongs. */
static uint32_t place_of(const struct signed_history *history, const struct track *track,
                         uint32_t form, struct rank rank)
{
    bool is_beyond = rank_cmp(rank, history->highest) > 0;
    uint32_t place = place_in(history, form, rank, is_beyond);
    uint32_t other = place_in(history, form, rank, !is_beyond); /* as it was when that came */
    bool is_there = track->heads[other].size != 0 && rank_eq(track->heads[other].rank, rank);

    return is_there ? other : place;
}

static void mark(struct track *track, struct rank rank, uint64_t now_ms)
{
    if (rank_cmp(rank, track->newest) > 0)
        track->newest = rank;
    if (now_ms < track->marks[0].at_ms + MARK_MS && track->marks[0].at_ms != 0)
        return;
    memmove(&track->marks[1], &track->marks[0], sizeof(track->marks[0]) * (MARKS - 1));
    track->marks[0].rank = track->newest;
    track->marks[0].at_ms = now_ms;
}

static bool is_old(const struct track *track, struct rank rank, uint64_t now_ms)
{
    for (uint32_t i = 0; i < MARKS; i++) {
        if (track->marks[i].at_ms != 0 && track->marks[i].at_ms + SIGNED_HISTORY_OLD_MS <= now_ms &&
            rank_cmp(rank, track->marks[i].rank) < 0)
            return true;
    }
    return false;
}

enum signed_history_verdict signed_history_add(struct signed_history *history,
                                               const struct signed_statement *seen, uint64_t now_ms,
                                               struct span *ret_earlier)
{
    uint32_t f = form_of(seen->what);

    MUST(f < FORMS && seen->validator < history->n_validators);
    if (seen->bytes.size == 0 || seen->bytes.size > forms[f].bytes_max)
        return SIGNED_HISTORY_NEW; /* longer than an honest one ever is: nothing to compare */
    struct track *track = &history->tracks[seen->validator * FORMS + f];
    uint32_t place = place_of(history, track, f, seen->rank);
    struct entry_head *head = &track->heads[place];
    uint8_t *bytes = track->bytes + (size_t)place * forms[f].bytes_max;

    mark(track, seen->rank, now_ms);
    if (head->size != 0 && rank_eq(head->rank, seen->rank)) {
        struct span earlier = span_of(bytes, head->size);
        if (span_eq(earlier, seen->bytes))
            return is_old(track, seen->rank, now_ms) ? SIGNED_HISTORY_REPLAYED
                                                     : SIGNED_HISTORY_AGAIN;
        *ret_earlier = earlier;
        return SIGNED_HISTORY_DIFFERS;
    }
    if (head->size != 0 && rank_cmp(head->rank, seen->rank) > 0)
        return SIGNED_HISTORY_NEW; /* an old message must not replace one that may still be
                                    * contradicted */
    history->n += head->size == 0;
    head->rank = seen->rank;
    head->size = (uint32_t)seen->bytes.size;
    memcpy(bytes, seen->bytes.data, seen->bytes.size);
    return SIGNED_HISTORY_NEW;
}

void signed_history_replace(struct signed_history *history, const struct signed_statement *seen)
{
    uint32_t f = form_of(seen->what);
    struct track *track = &history->tracks[seen->validator * FORMS + f];
    uint32_t place = place_of(history, track, f, seen->rank);

    MUST(rank_eq(track->heads[place].rank, seen->rank) && seen->bytes.size <= forms[f].bytes_max);
    track->heads[place].size = (uint32_t)seen->bytes.size;
    memcpy(track->bytes + (size_t)place * forms[f].bytes_max, seen->bytes.data, seen->bytes.size);
}

struct span signed_history_find(const struct signed_history *history, enum wire_id what,
                                uint64_t validator, struct rank rank)
{
    uint32_t f = form_of(what);

    if (f == FORMS || validator >= history->n_validators)
        return span_of(nullptr, 0);
    const struct track *track = &history->tracks[validator * FORMS + f];
    uint32_t place = place_of(history, track, f, rank);
    if (track->heads[place].size == 0 || !rank_eq(track->heads[place].rank, rank))
        return span_of(nullptr, 0);
    return span_of(track->bytes + (size_t)place * forms[f].bytes_max, track->heads[place].size);
}

uint64_t signed_history_n(const struct signed_history *history)
{
    return history->n;
}
