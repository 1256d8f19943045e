#include "services/libapm2/observe/page_vote.h"

#include <stdlib.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/limits.h"
#include "common/pure/fold/fold.h"

/* A counter that differs only for a moment, as after the reader's own addition, gets time to
 * settle. */
constexpr unsigned EXACT_ROUNDS = 3;

/* The pages that end at the same place, each as an object from "ID KIND" to the value. */
struct ballot {
    json_t *pages[VALIDATORS_MAX];
    uint32_t n, n_preferred, n_needed;
    json_t *names; /* the members of all of them */
};

static bool ends_at(const json_t *page, const char *next)
{
    return strcmp(json_text(page, "next"), next) == 0;
}

static const char *common_end(const json_t *pages, uint32_t n_preferred, uint32_t n_needed)
{
    for (uint32_t i = 0; i < n_preferred; i++) {
        const char *next = json_text(json_array_get(pages, i), "next");
        uint32_t n = 0;
        for (size_t k = 0; k < json_array_size(pages); k++)
            n += ends_at(json_array_get(pages, k), next);
        if (n >= n_needed)
            return next;
    }
    return nullptr;
}

static void add_page(struct ballot *ballot, const json_t *values)
{
    json_t *by_name = ballot->pages[ballot->n++] = json_object();

    for (size_t i = 0; i < json_array_size(values); i++) {
        json_t *value = json_array_get(values, i);
        char *name = mem_printf("%s %s", json_text(value, "id"), json_text(value, "kind"));
        json_object_set(by_name, name, value);
        free(name);
    }
    json_object_update(ballot->names, by_name);
}

static json_t *value_in(const struct ballot *ballot, uint32_t page, const char *name)
{
    json_t *value = json_object_get(ballot->pages[page], name);

    return value != nullptr ? value : json_null();
}

static json_t *find_agreed(const struct ballot *ballot, const char *name)
{
    for (uint32_t i = 0; i < ballot->n_preferred; i++) {
        uint32_t n = 0;
        for (uint32_t k = 0; k < ballot->n; k++)
            n += json_equal(value_in(ballot, i, name), value_in(ballot, k, name)) != 0;
        if (n >= ballot->n_needed)
            return value_in(ballot, i, name);
    }
    return nullptr;
}

/* A counter's value whose total has f + 1 nodes at or above it, and f + 1 at or below. */
static json_t *find_median(const struct ballot *ballot, const char *name)
{
    for (uint32_t i = 0; i < ballot->n; i++) {
        json_t *value = value_in(ballot, i, name);
        const json_t *total = json_object_get(value, "value");
        uint32_t n_above = 0, n_below = 0;
        if (!json_is_integer(total) ||
            fold_rule_of(log_text(json_text(value, "kind"))) != FOLD_COUNTER)
            continue;
        for (uint32_t k = 0; k < ballot->n; k++) {
            const json_t *other = json_object_get(value_in(ballot, k, name), "value");
            if (!json_is_integer(other))
                continue;
            n_above += json_integer_value(other) >= json_integer_value(total);
            n_below += json_integer_value(other) <= json_integer_value(total);
        }
        if (n_above >= ballot->n_needed && n_below >= ballot->n_needed)
            return value;
    }
    return nullptr;
}

/* Returns true if every name has been confirmed, in this round or an earlier one. */
static bool count_votes(struct page_vote *vote, const struct ballot *ballot)
{
    bool is_complete = true;

    for (void *at = json_object_iter(ballot->names); at != nullptr;
         at = json_object_iter_next(ballot->names, at)) {
        const char *name = json_object_iter_key(at);
        json_t *value = find_agreed(ballot, name);
        if (value == nullptr && vote->n_rounds > EXACT_ROUNDS)
            value = find_median(ballot, name);
        if (value != nullptr)
            json_object_set(vote->confirmed, name, value);
        is_complete &= json_object_get(vote->confirmed, name) != nullptr;
    }
    return is_complete;
}

static int compare_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* A blank sorts before every character of an id, so the names have the order of a list. */
static json_t *make_page(const struct page_vote *vote, json_t *of_round)
{
    const char **names = (const char **)mem_new(json_object_size(of_round) + 1, sizeof(*names));
    json_t *values = json_array();
    size_t n = 0;

    for (void *at = json_object_iter(of_round); at != nullptr;
         at = json_object_iter_next(of_round, at))
        names[n++] = json_object_iter_key(at);
    qsort((void *)names, n, sizeof(*names), compare_names);
    for (size_t i = 0; i < n; i++)
        if (!json_is_null(json_object_get(vote->confirmed, names[i])))
            json_array_append(values, json_object_get(vote->confirmed, names[i]));
    free((void *)names);
    return json_pack("{s:o, s:O*}", "values", values, "next",
                     json_string_length(vote->next) > 0 ? vote->next : nullptr);
}

json_t *page_vote_take(struct page_vote *vote, const json_t *pages, uint32_t n_preferred,
                       uint32_t n_needed)
{
    const char *next = common_end(pages, n_preferred, n_needed);

    if (next == nullptr)
        return nullptr;
    /* The last value of a page may be a part of a set, which depends on where the page ends. */
    if (vote->next == nullptr || strcmp(json_string_value(vote->next), next) != 0) {
        const uint32_t n_rounds = vote->n_rounds;
        page_vote_release(vote);
        *vote = (struct page_vote){json_string(next), json_object(), n_rounds};
    }
    vote->n_rounds++;
    struct ballot ballot = {.n_needed = n_needed, .names = json_object()};
    for (size_t i = 0; i < json_array_size(pages); i++) {
        if (!ends_at(json_array_get(pages, i), next))
            continue;
        add_page(&ballot, json_object_get(json_array_get(pages, i), "values"));
        ballot.n_preferred += i < n_preferred;
    }
    json_t *page = count_votes(vote, &ballot) ? make_page(vote, ballot.names) : nullptr;
    while (ballot.n > 0)
        json_decref(ballot.pages[--ballot.n]);
    json_decref(ballot.names);
    return page;
}

void page_vote_release(struct page_vote *vote)
{
    json_decref(vote->next);
    json_decref(vote->confirmed);
    *vote = (struct page_vote){.n_rounds = 0};
}
