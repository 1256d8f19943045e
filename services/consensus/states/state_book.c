#include "services/consensus/states/state_book.h"

#include <stdlib.h>

#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"

/* Beside the one that is being written. */
constexpr unsigned FILES_MAX = 3;

/* ---- own states ---- */

static void remove_at(struct state_book *book, uint32_t at)
{
    free((void *)(uintptr_t)book->states[at].manifest.bytes.data);
    book->n--;
    memmove(&book->states[at], &book->states[at + 1], (book->n - at) * sizeof(book->states[0]));
}

void state_book_release(struct state_book *book)
{
    while (book->n > 0)
        remove_at(book, book->n - 1);
}

struct saved_state *state_book_at(struct state_book *book, uint64_t height)
{
    for (uint32_t i = 0; i < book->n; i++)
        if (book->states[i].manifest.height == height)
            return &book->states[i];
    return nullptr;
}

static bool is_stored(const struct state_book *book, const struct saved_state *state)
{
    return state->has_file || state->manifest.height == book->base_height;
}

static uint32_t oldest_not_stored(const struct state_book *book)
{
    uint32_t at = 0;

    while (at < book->n && is_stored(book, &book->states[at]))
        at++;
    MUST(at < book->n);
    return at;
}

struct saved_state *state_book_add(struct state_book *book, const struct state_manifest *manifest)
{
    struct saved_state *state = state_book_at(book, manifest->height);

    if (state != nullptr && hash_eq(&state->manifest.id, &manifest->id))
        return state;
    if (state != nullptr)
        remove_at(book, (uint32_t)(state - book->states));
    if (book->n == N_ELEMENTS(book->states))
        remove_at(book, oldest_not_stored(book));

    uint32_t at = book->n++;
    for (; at > 0 && book->states[at - 1].manifest.height > manifest->height; at--)
        book->states[at] = book->states[at - 1];
    state = &book->states[at];
    *state = (struct saved_state){.collected.id = manifest->id};
    uint8_t *bytes = mem_new(1, manifest->bytes.size);
    memcpy(bytes, manifest->bytes.data, manifest->bytes.size);
    MUST(state_manifest_decode(span_of(bytes, manifest->bytes.size), &state->manifest));
    return state;
}

const struct saved_state *state_book_newest(const struct state_book *book)
{
    for (uint32_t i = book->n; i-- > 0;)
        if (book->states[i].has_file)
            return &book->states[i];
    return nullptr;
}

const struct saved_state *state_book_certified(const struct state_book *book, uint64_t epoch)
{
    for (uint32_t i = book->n; i-- > 0;) {
        const struct saved_state *state = &book->states[i];
        if (state->has_file && saved_state_is_certified(state) && state->certificate.epoch >= epoch)
            return state;
    }
    return nullptr;
}

const struct saved_state *state_book_base(const struct state_book *book)
{
    for (uint32_t i = 0; i < book->n; i++)
        if (book->states[i].manifest.height == book->base_height)
            return &book->states[i];
    return nullptr;
}

const struct saved_state *state_book_offer(const struct state_book *book, uint64_t epoch)
{
    for (uint32_t i = book->n; i-- > 0;) {
        const struct saved_state *state = &book->states[i];
        if (is_stored(book, state) && saved_state_is_certified(state) &&
            state->certificate.epoch >= epoch)
            return state;
    }
    return nullptr;
}

/* A quorum had another state, and has not agreed with this node since. */
static bool is_astray(const struct state_book *book)
{
    for (uint32_t i = book->n; i-- > 0;)
        if (book->states[i].is_outvoted || saved_state_is_certified(&book->states[i]))
            return book->states[i].is_outvoted;
    return false;
}

/* A node that is astray keeps only certified files, so that a restart brings it back. */
struct saved_state *state_book_spare(struct state_book *book)
{
    bool trusts_own = !is_astray(book);
    uint32_t n_kept = 0, n_certified = 0;

    for (uint32_t i = book->n; i-- > 0;) {
        struct saved_state *state = &book->states[i];
        if (!state->has_file)
            continue;
        bool is_certified = saved_state_is_certified(state);
        bool is_kept = is_certified ? n_certified < 2 && n_kept < FILES_MAX
                                    : trusts_own && !state->is_outvoted && n_kept < 2;
        if (!is_kept)
            return state;
        n_kept++;
        n_certified += is_certified;
    }
    return nullptr;
}

/* ---- signatures ---- */

void state_book_enter_epoch(struct state_book *book)
{
    memset(book->reports, 0, sizeof(book->reports));
    for (uint32_t i = 0; i < book->n; i++)
        book->states[i].collected.signers = 0;
}

static bool was_refuted(const struct state_report *report, const struct wire_state_vote *vote)
{
    for (uint32_t i = 0; i < report->n; i++)
        if ((report->refuted & bit_u64(i)) != 0 &&
            memcmp(&report->votes[i], vote, sizeof(*vote)) == 0)
            return true;
    return false;
}

bool state_book_hear(struct state_book *book, uint32_t from, const struct wire_state_report *report)
{
    const struct state_report *before = &book->reports[from];
    struct state_report heard = {.interval = report->interval,
                                 .differing_at = before->differing_at};
    uint64_t last_height = 0;
    size_t cursor = 0;
    struct span bytes;

    MUST(from < VALIDATORS_MAX && report->votes.n <= STATE_VOTES_MAX);
    for (; blobs_next(&report->votes, &cursor, &bytes); heard.n++) {
        struct wire_state_vote *vote = &heard.votes[heard.n];
        if (wire_decode_as(WIRE_state_vote, bytes, vote) != WIRE_OK || vote->height <= last_height)
            return false;
        last_height = vote->height;
        heard.refuted |= (uint32_t)was_refuted(before, vote) << heard.n;
    }
    book->reports[from] = heard;
    return true;
}

void state_book_sign(struct saved_state *state, uint32_t self, const struct sig *signature)
{
    state->collected.signers |= bit_u64(self);
    state->collected.sigs[self] = *signature;
}

const struct wire_state_vote *state_report_at(const struct state_report *report, uint64_t height)
{
    for (uint32_t i = 0; i < report->n; i++)
        if (report->votes[i].height == height)
            return &report->votes[i];
    return nullptr;
}

static bool has_quorum_for(const struct state_book *book, const struct validator_set *set,
                           const struct wire_state_vote *vote)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < set->n; i++) {
        const struct wire_state_vote *other = state_report_at(&book->reports[i], vote->height);
        n += other != nullptr && hash_eq(&other->state, &vote->state);
    }
    return n >= quorum_size(set->n);
}

static void collect(struct state_book *book, const struct validator_set *set, uint32_t from,
                    struct saved_state *state, struct state_count *count)
{
    struct state_report *report = &book->reports[from];
    const struct wire_state_vote *vote = state_report_at(report, state->manifest.height);

    if (vote == nullptr)
        return;
    /* The bus has authenticated the sender, so a dissent needs no check of its signature. */
    bool differs = !hash_eq(&vote->state, &state->manifest.id);
    /* Agreement on an old state, such as the base, does not settle a later difference. */
    if (vote->height >= report->differing_at)
        report->differing_at = differs ? vote->height : 0;
    if (differs) {
        state->is_outvoted = state->is_outvoted || has_quorum_for(book, set, vote);
        return;
    }
    uint32_t place = (uint32_t)bit_u64((uint32_t)(vote - report->votes));
    if ((report->refuted & place) != 0 || (state->collected.signers & bit_u64(from)) != 0 ||
        count_bits(state->collected.signers) >= quorum_size(set->n))
        return;
    count->n_checks++;
    if (state_signature_verify(set, from, &vote->state, &vote->signature) == CERT_OK) {
        state_book_sign(state, from, &vote->signature);
    } else {
        report->refuted |= place;
        count->forgers |= bit_u64(from);
    }
}

struct state_count state_book_count(struct state_book *book, const struct validator_set *set)
{
    struct state_count count = {0};

    for (uint32_t i = 0; i < book->n; i++) {
        struct saved_state *state = &book->states[i];
        for (uint32_t from = 0; from < set->n; from++)
            collect(book, set, from, state, &count);
        if (count_bits(state->collected.signers) < quorum_size(set->n) ||
            (saved_state_is_certified(state) && state->certificate.epoch == set->epoch))
            continue;
        state->certificate = state->collected;
        state->certificate.epoch = set->epoch;
        state->is_recorded = false;
        count.certified |= (uint32_t)bit_u64(i);
    }
    return count;
}

uint64_t state_book_differing(const struct state_book *book, uint64_t *ret_height)
{
    uint64_t differing = 0, highest = 0;

    for (uint32_t i = 0; i < VALIDATORS_MAX; i++) {
        uint64_t height = book->reports[i].differing_at;
        differing |= height != 0 ? bit_u64(i) : 0;
        highest = height > highest ? height : highest;
    }
    *ret_height = highest;
    return differing;
}
