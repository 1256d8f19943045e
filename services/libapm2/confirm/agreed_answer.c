#include "services/libapm2/confirm/agreed_answer.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/read/vouched.h"
#include "services/libapm2/cluster/cluster.h"
#include "services/libapm2/base/failure.h"
#include "common/platform/json/json_show.h"

/* What each validator has at one place of its answer; nullptr: nothing. */
struct versions {
    json_t *of[VALIDATORS_MAX];
};

struct merging {
    const struct read_rule *rule;
    uint32_t n, n_needed;
};

static json_t *merge_object(const struct merging *merging, const struct versions *objects,
                            bool is_in_list);

static json_t *find_voted(const struct merging *merging, const struct versions *values)
{
    for (uint32_t i = 0; i < merging->n; i++) {
        uint32_t n_equal = 0;
        for (uint32_t j = i; j < merging->n; j++)
            n_equal += json_equal(values->of[i], values->of[j]) != 0;
        if (n_equal >= merging->n_needed)
            return json_incref(values->of[i]);
    }
    return nullptr;
}

static uint32_t count_of_type(const struct merging *merging, const struct versions *values,
                              json_type type)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < merging->n; i++)
        n += values->of[i] != nullptr && json_typeof(values->of[i]) == type;
    return n;
}

/* What is missing, or of another type, counts as 0. */
static uint64_t number_of(const struct row_field *field, const json_t *value)
{
    if (field->kind == ROW_FLAG)
        return json_is_true(value);
    for (uint64_t i = 0; field->kind == ROW_CHOICE && field->choices[i] != nullptr; i++)
        if (span_eq(log_text(json_string_value(value)), log_text(field->choices[i])))
            return i;
    if (field->kind != ROW_NUMBER || json_integer_value(value) < 0)
        return 0;
    return (uint64_t)json_integer_value(value);
}

static json_t *merge_number(const struct merging *merging, const struct row_field *field,
                            const struct versions *values)
{
    uint64_t numbers[VALIDATORS_MAX];

    for (uint32_t i = 0; i < merging->n; i++)
        numbers[i] = number_of(field, values->of[i]);
    uint64_t number = vouched_number(field->role, numbers, merging->n, merging->n_needed);
    if (number == 0 && field->presence != SHOWN_ALWAYS)
        return nullptr;
    if (field->kind == ROW_CHOICE)
        return json_string(row_choice_name(field, number));
    return field->kind == ROW_FLAG ? json_true() : json_integer((json_int_t)number);
}

/* The lists have one length, because that belongs to the fact. */
static json_t *merge_list(const struct merging *merging, const struct versions *lists)
{
    json_t *merged = json_array();
    struct versions elements;

    for (size_t at = 0; at < json_array_size(lists->of[0]); at++) {
        for (uint32_t i = 0; i < merging->n; i++)
            elements.of[i] = json_array_get(lists->of[i], at);
        (void)json_array_append_new(merged, merge_object(merging, &elements, true));
    }
    return merged;
}

/* A node shows 32 waiters. */
constexpr unsigned QUEUE_MAX = 64;

static uint64_t index_in(const json_t *queue, const json_t *waiter)
{
    for (size_t i = 0; i < json_array_size(queue) && i < QUEUE_MAX; i++)
        if (json_equal(json_array_get(queue, i), waiter))
            return i;
    return QUEUE_MAX;
}

/* The waiters that f + 1 show, each no further ahead than an honest validator shows it. */
static json_t *merge_queue(const struct merging *merging, const struct versions *queues)
{
    json_t *merged = json_array();
    uint64_t places[QUEUE_MAX], indexes[VALIDATORS_MAX];

    for (size_t k = 0; k < (size_t)merging->n * QUEUE_MAX; k++) {
        json_t *waiter = json_array_get(queues->of[k / QUEUE_MAX], k % QUEUE_MAX);
        size_t at = json_array_size(merged);
        if (waiter == nullptr || at == QUEUE_MAX || index_in(merged, waiter) < QUEUE_MAX)
            continue;
        for (uint32_t i = 0; i < merging->n; i++)
            indexes[i] = index_in(queues->of[i], waiter);
        uint64_t place = vouched_number(ROLE_UPPER, indexes, merging->n, merging->n_needed);
        if (place == QUEUE_MAX)
            continue;
        for (; at > 0 && places[at - 1] > place; at--)
            places[at] = places[at - 1];
        places[at] = place;
        (void)json_array_insert(merged, at, waiter);
    }
    return merged;
}

/* nullptr: the member is left out. */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than an honest validator's answer. */
static json_t *merge_member(const struct merging *merging, const char *name,
                            const struct versions *values, bool is_in_list)
{
    static const struct row_field counter = {"", ROW_NUMBER, ROLE_LOWER, SHOWN_ALWAYS, nullptr};
    const struct row_field *field = read_rule_field(merging->rule, name, is_in_list);
    const char *list = read_rule_list(merging->rule);
    json_t *voted = find_voted(merging, values);

    if (voted != nullptr)
        return voted;
    if (field != nullptr)
        return field->role != ROLE_FACT ? merge_number(merging, field, values) : nullptr;
    if (count_of_type(merging, values, JSON_INTEGER) >= merging->n_needed)
        return merge_number(merging, &counter, values);
    if (count_of_type(merging, values, JSON_OBJECT) >= merging->n_needed)
        return merge_object(merging, values, false);
    if (count_of_type(merging, values, JSON_ARRAY) < merging->n_needed)
        return nullptr;
    return list != nullptr && strcmp(name, list) == 0 ? merge_list(merging, values)
                                                      : merge_queue(merging, values);
}

static json_t *merge_object(const struct merging *merging, const struct versions *objects,
                            bool is_in_list)
{
    json_t *merged = json_object(), *value;
    struct versions values;
    const char *name;

    for (uint32_t speaker = 0; speaker < merging->n; speaker++) {
        json_object_foreach(objects->of[speaker], name, value)
        {
            if (json_object_get(merged, name) != nullptr)
                continue;
            for (uint32_t i = 0; i < merging->n; i++)
                values.of[i] = json_object_get(objects->of[i], name);
            /* jansson takes no member whose value is nullptr. */
            (void)json_object_set_new(merged, name,
                                      merge_member(merging, name, &values, is_in_list));
        }
    }
    return merged;
}

static bool are_texts_equal(const struct agreeing *agreeing)
{
    for (uint32_t i = 1; i < agreeing->n; i++)
        if (strcmp(agreeing->statements[i].text, agreeing->statements[0].text) != 0)
            return false;
    return true;
}

static char *merge_answers(const struct read_rule *rule, const struct agreeing *agreeing)
{
    const struct merging merging = {rule, agreeing->n, agreeing->n_needed};
    struct versions answers;

    if (are_texts_equal(agreeing))
        return mem_strdup(agreeing->statements[0].text);
    for (uint32_t i = 0; i < agreeing->n; i++)
        answers.of[i] = answer_read(agreeing->statements[i].text);
    json_t *merged = merge_object(&merging, &answers, false);
    char *text = json_show(merged, JSON_COMPACT);
    MUST(text != nullptr);
    json_decref(merged);
    for (uint32_t i = 0; i < agreeing->n; i++)
        json_decref(answers.of[i]);
    return text;
}

/* ---- refusals ---- */

static bool is_less(const char *text, const char *other)
{
    return strlen(text) != strlen(other) ? strlen(text) < strlen(other) : strcmp(text, other) < 0;
}

/* The words that f + 1 use, with the lowest of their heights. */
static const char *choose_words(const struct agreeing *agreeing)
{
    const char *words = nullptr;

    for (uint32_t i = 0; i < agreeing->n; i++) {
        const char *text = agreeing->statements[i].text;
        uint32_t n_equal = 0;
        for (uint32_t j = 0; j < agreeing->n; j++)
            n_equal += hash_eq(&agreeing->digests[i]->all, &agreeing->digests[j]->all);
        if (n_equal >= agreeing->n_needed && (words == nullptr || is_less(text, words)))
            words = text;
    }
    return words != nullptr ? words
                            : "{\"message\":\"the validators refuse, each for another reason\"}";
}

static struct agreed_answer of_refusals(const struct agreeing *agreeing)
{
    struct agreed_answer agreed = {.text = mem_strdup(choose_words(agreeing))};

    refusal_read(agreeing->statements[0].error, agreed.text, &agreed.refusal);
    return agreed;
}

/* ---- positions and pages ---- */

/* Only a node that is believed alone can bring this about. */
static struct agreed_answer of_malformed(void)
{
    struct agreed_answer agreed = {.text = nullptr};

    (void)apm2_fail(&agreed.refusal, APM_ERR_FAILED, "the validators sent no valid page");
    return agreed;
}

static uint64_t choose_number(enum row_role role, uint64_t *numbers,
                              const struct agreeing *agreeing)
{
    for (uint32_t i = 0; i < agreeing->n; i++) {
        uint32_t n_equal = 0;
        for (uint32_t j = i; j < agreeing->n; j++)
            n_equal += numbers[i] == numbers[j];
        if (n_equal >= agreeing->n_needed)
            return numbers[i];
    }
    return vouched_number(role, numbers, agreeing->n, agreeing->n_needed);
}

static struct agreed_answer of_positions(const struct agreeing *agreeing)
{
    uint64_t heights[VALIDATORS_MAX], times_ms[VALIDATORS_MAX];
    struct agreed_answer agreed = {.text = nullptr};

    for (uint32_t i = 0; i < agreeing->n; i++) {
        const struct typed_reply *reply = agreeing->statements[i].typed;
        if (reply == nullptr || reply->kind != REPLY_POSITION)
            return of_malformed();
        heights[i] = reply->position.at_height;
        times_ms[i] = reply->position.time_ms;
    }
    agreed.position.at_height = choose_number(ROLE_UPPER, heights, agreeing);
    agreed.position.time_ms = choose_number(ROLE_LOWER, times_ms, agreeing);
    return agreed;
}

static struct agreed_answer of_pages(const struct read_context *context,
                                     const struct agreeing *agreeing)
{
    struct span details[VALIDATORS_MAX];
    struct agreed_answer agreed = {.text = nullptr};

    for (uint32_t i = 0; i < agreeing->n; i++) {
        if (agreeing->digests[i]->proves_nothing)
            return of_malformed();
        const struct wire_page page = agreeing->statements[i].typed->page;
        details[i] = page.details;
        if (!agreeing->digests[i]->lacks_content)
            agreed.page = page;
    }
    const struct span facts = agreed.page.facts;
    bool has_details = context->form == PAGE_OF_ROWS;
    size_t details_max = has_details ? agreed.page.n_rows * ROW_DETAILS_BYTES_MAX : 0;
    agreed.page_bytes = mem_resize(nullptr, facts.size + details_max + 1);
    if (facts.size > 0)
        memcpy(agreed.page_bytes, facts.data, facts.size);
    struct writer writer = writer_of(agreed.page_bytes + facts.size, details_max);
    if (has_details)
        vouched_details(context->table, details, agreeing->n, agreeing->n_needed, &writer);
    agreed.page.facts = span_of(agreed.page_bytes, facts.size);
    agreed.page.details = span_of(writer.out, writer.size);
    return agreed;
}

struct agreed_answer agreed_answer_of(const struct read_context *context,
                                      const struct agreeing *agreeing)
{
    MUST(agreeing->n >= agreeing->n_needed && agreeing->n > 0);
    if (apm_err_named(agreeing->statements[0].error) != APM_OK)
        return of_refusals(agreeing);
    if (form_is_position(context->form))
        return of_positions(agreeing);
    if (form_is_page(context->form))
        return of_pages(context, agreeing);
    return (struct agreed_answer){.text = merge_answers(context->rule, agreeing)};
}

void agreed_answer_release(struct agreed_answer *agreed)
{
    free(agreed->text);
    free(agreed->page_bytes);
    *agreed = (struct agreed_answer){.text = nullptr};
}
