#include "services/libapm2/confirm/read_rules.h"

#include <stdlib.h>

#include "common/platform/os/log.h"
#include "common/pure/base/err.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/read/vouched.h"
#include "services/libapm2/base/failure.h"
#include "common/pure/read/query_table.h"

/* How far the clocks of two honest validators and this host's may be apart. */
constexpr int CLOCKS_APART_MS = 5000;

#define NAMES(...) ((const char *const[]){__VA_ARGS__, nullptr})

static const char *const no_names[] = {nullptr};

/* The column `confirmation` of schemas/queries.def. */
#define RULE_ROWS .facts = no_names, .is_public = true
#define RULE_LIST(...) RULE_ROWS, .element_facts = NAMES(__VA_ARGS__)
#define RULE_MEMBERS(...) .facts = NAMES(__VA_ARGS__), .is_public = true
#define RULE_RECORD(a, b) RULE_MEMBERS a, .element_facts = NAMES b, .is_immutable = true
#define RULE_PAGE .facts = no_names
#define RULE_WHOLE .facts = nullptr
#define RULE_OWN RULE_WHOLE
#define RULE_NONE RULE_WHOLE
#define RULE(name, audience, handler, rule, summary) {.verb = #name, RULE_##rule},
static const struct read_rule rules[] = {QUERIES(RULE){.verb = ""}};

static const struct row_field other_fields[] = {
    {"state", ROW_CHOICE, ROLE_LOWER, SHOWN_ALWAYS, NAMES("ordered", "executed")},
    {"age_ms", ROW_NUMBER, ROLE_UPPER, SHOWN_IF_SET, nullptr},
};

const struct read_rule *read_rule_find(const char *verb)
{
    const struct read_rule *rule = read_rule_for(verb);

    return rule->is_public ? rule : nullptr;
}

const struct read_rule *read_rule_for(const char *verb)
{
    return &rules[query_named(log_text(verb))];
}

const char *read_rule_list(const struct read_rule *rule)
{
    if (rule->is_immutable)
        return "events";
    return rule->is_public && rule->facts == no_names ? rule->verb : nullptr;
}

const struct row_field *read_rule_field(const struct read_rule *rule, const char *name,
                                        bool is_in_list)
{
    enum row_table table;

    if (is_in_list)
        return row_table_named(read_rule_list(rule), &table) ? row_field_named(table, name)
                                                             : nullptr;
    for (size_t i = 0; i < N_ELEMENTS(other_fields); i++)
        if (strcmp(other_fields[i].name, name) == 0 &&
            (other_fields[i].kind != ROW_CHOICE || rule->is_immutable))
            return &other_fields[i];
    return nullptr;
}

/* ---- answers ---- */

static bool is_among(const char *name, const char *const *names)
{
    while (*names != nullptr && strcmp(*names, name) != 0)
        names++;
    return *names != nullptr;
}

static bool is_element_fact(const struct read_rule *rule, const char *name)
{
    const struct row_field *field = read_rule_field(rule, name, true);

    if (rule->element_facts != nullptr)
        return is_among(name, rule->element_facts);
    return field != nullptr && field->role == ROLE_FACT && field->presence != SHOWN_IF_NEW;
}

static void drop_element_details(const struct read_rule *rule, json_t *element)
{
    const char *name;
    json_t *value;
    void *next;

    json_object_foreach_safe(element, next, name, value)
    {
        if (!is_element_fact(rule, name))
            (void)json_object_del(element, name);
    }
}

static void drop_details(const struct read_rule *rule, json_t *body)
{
    const char *name;
    json_t *value;
    void *next;

    json_object_foreach_safe(body, next, name, value)
    {
        if (read_rule_list(rule) != nullptr && strcmp(name, read_rule_list(rule)) == 0)
            for (size_t i = 0; i < json_array_size(value); i++)
                drop_element_details(rule, json_array_get(value, i));
        else if (rule->facts != nullptr && !is_among(name, rule->facts))
            (void)json_object_del(body, name);
    }
}

static struct hash hash_json(const json_t *json)
{
    char *text = json_dumps(json, JSON_COMPACT | JSON_SORT_KEYS);

    MUST(text != nullptr);
    const struct span part = log_text(text);
    const struct hash hash = hash_tagged("apm2/answer/1", &part, 1);
    free(text);
    return hash;
}

static bool has_state(const json_t *row, const char *state)
{
    return span_eq(log_text(json_string_value(json_object_get(row, "state"))), log_text(state));
}

static bool is_near(const json_t *row, const char *name, uint64_t wall_ms)
{
    json_int_t time_ms = json_integer_value(json_object_get(row, name));

    return time_ms > (json_int_t)wall_ms - CLOCKS_APART_MS &&
           time_ms < (json_int_t)wall_ms + CLOCKS_APART_MS;
}

static void note_presence(const struct read_context *context, const json_t *body,
                          struct answer_digest *answer)
{
    enum row_table table;

    answer->is_present = true;
    if (!row_table_named(context->rule->verb, &table))
        return;
    const json_t *row = json_array_get(json_object_get(body, read_rule_list(context->rule)), 0);
    answer->is_present = table == ROWS_CAPABILITIES ? has_state(row, "live") : row != nullptr;
    answer->is_near_end =
        has_state(row, "ending") ||
        is_near(row, table == ROWS_LEASES ? "free_ms" : "expires_ms", context->wall_ms);
}

/* It counts only together with the very same bytes. A large bundle's JSON is such an answer. */
static struct answer_digest of_bytes(struct span bytes)
{
    const struct hash hash = hash_tagged("apm2/unread/1", &bytes, 1);

    return (struct answer_digest){
        .has_answered = true, .proves_nothing = true, .fact = hash, .all = hash};
}

static struct answer_digest of_answer(const struct read_context *context, const char *text)
{
    const struct read_rule *rule = context->rule;
    json_t *body = answer_read(text);
    struct answer_digest answer = {.has_answered = true,
                                   .proves_nothing = rule->facts == nullptr ||
                                                     (context->is_stale && !rule->is_immutable)};

    if (!json_is_object(body)) {
        json_decref(body);
        return of_bytes(log_text(text));
    }
    note_presence(context, body, &answer);
    if (!rule->is_immutable) {
        answer.height = (uint64_t)json_integer_value(json_object_get(body, "height"));
        (void)json_object_del(body, "height");
    }
    (void)json_object_del(body, "age_ms");
    answer.all = hash_json(body);
    drop_details(rule, body);
    answer.fact = hash_json(body);
    json_decref(body);
    return answer;
}

/* The numbers in a message are heights, which differ between honest validators. */
static struct answer_digest of_refusal(const struct read_context *context,
                                       const struct statement *statement)
{
    const struct span error = log_text(statement->error);
    bool is_absence = apm_err_named(statement->error) == APM_ERR_NOT_FOUND;
    struct answer_digest answer = {
        .has_answered = true,
        .is_failure = !is_absence,
        .proves_nothing = !is_absence || context->is_stale || context->is_for_bundle,
        .fact = hash_tagged("apm2/refusal/1", &error, 1),
    };
    struct hashing hashing;

    hashing_start(&hashing, "apm2/refusal/1");
    for (const char *at = statement->text; *at != 0; at += strspn(at, "0123456789")) {
        size_t size = strcspn(at, "0123456789");
        hashing_add(&hashing, span_of(at, size));
        at += size;
    }
    answer.all = hashing_end(&hashing);
    return answer;
}

/* No honest validator sends it, so it never agrees with one. */
static struct answer_digest of_malformed(void)
{
    return of_bytes(span_of("", 0));
}

/* A position has no fact. Its height and time are details. */
static struct answer_digest of_position(const struct read_context *context,
                                        const struct typed_reply *reply)
{
    if (reply == nullptr || reply->kind != REPLY_POSITION ||
        reply->position.at_height > INT64_MAX || reply->position.time_ms > INT64_MAX)
        return of_malformed();
    const uint64_t details[] = {reply->position.at_height,
                                context->form == POSITION_OF_ROWS ? reply->position.time_ms : 0};

    return (struct answer_digest){.has_answered = true,
                                  .is_present = true,
                                  .proves_nothing = context->is_stale,
                                  .all = hash_bytes(span_of(details, sizeof(details)))};
}

static struct answer_digest of_page(const struct read_context *context,
                                    const struct typed_reply *reply)
{
    bool is_of_present = context->form == PAGE_OF_PRESENT_OBJECT;

    if (reply == nullptr || reply->kind != REPLY_PAGE)
        return of_malformed();
    const struct wire_page page = reply->page;
    if (!(context->form == PAGE_OF_ROWS
              ? vouched_details_fit(context->table, page.details, page.n_rows)
              : page.details.size == 0))
        return of_malformed();
    struct answer_digest answer = {.has_answered = true,
                                   .is_present = !is_of_present || page.n_rows > 0,
                                   .lacks_content = !hash_is_zero(&page.digest)};
    const uint64_t numbers[] = {is_of_present ? 0 : page.n_records, page.n_rows, page.next};
    const struct hash digest = answer.lacks_content ? page.digest : row_facts_digest(page.facts);
    const struct span facts[] = {span_of(numbers, sizeof(numbers)), hash_span(&digest)};

    answer.fact = hash_tagged("apm2/page/1", facts, N_ELEMENTS(facts));
    answer.all = hash_bytes(page.details);
    return answer;
}

struct answer_digest answer_digest_of(const struct read_context *context,
                                      const struct statement *statement)
{
    if (apm_err_named(statement->error) != APM_OK)
        return of_refusal(context, statement);
    if (context->form == ANSWER_IN_JSON)
        return of_answer(context, statement->text);
    return form_is_position(context->form) ? of_position(context, statement->typed)
                                           : of_page(context, statement->typed);
}
