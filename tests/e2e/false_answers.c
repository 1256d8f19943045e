#include "tests/e2e/false_answers.h"

#include <sodium.h>

#include "common/pure/base/must.h"
#include "common/pure/object/object_fact.h"

constexpr int HOUR_MS = 3600000;
constexpr unsigned PAGE_ROWS_MAX = 1024;
#define ANY_HEX "1111111111111111111111111111111111111111111111111111111111111111"

static void set_text(json_t *object, const char *name, const char *text)
{
    if (json_object_get(object, name) != nullptr)
        (void)json_object_set_new(object, name, json_string(text));
}

static void add_to(json_t *object, const char *name, json_int_t more)
{
    const json_t *number = json_object_get(object, name);

    if (number != nullptr)
        (void)json_object_set_new(object, name, json_integer(json_integer_value(number) + more));
}

/* One that will do as a lease, a capability, a key or a namespace. */
static json_t *invented_row(const json_t *args)
{
    const char *resource = json_string_value(json_object_get(args, "resource"));

    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:i, s:i, s:i, s:I, s:I}", "resource",
                     resource != nullptr ? resource : "invented", "holder", "impostor", "state",
                     "held", "id", ANY_HEX, "key", ANY_HEX, "name", "invented", "token", 1, "seq",
                     1, "ttl_ms", 1, "expires_ms", (json_int_t)INT32_MAX * 1000, "free_ms",
                     (json_int_t)INT32_MAX * 1000);
}

static json_t *list_in(const json_t *answer)
{
    static const char *const names[] = {"leases", "capabilities", "actors", "namespaces"};

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        if (json_is_array(json_object_get(answer, names[i])))
            return json_object_get(answer, names[i]);
    return nullptr;
}

static void invent(const json_t *args, json_t *answer)
{
    json_t *list = list_in(answer), *first = json_array_get(list, 0);

    set_text(first, "holder", "impostor");
    set_text(first, "subject", ANY_HEX);
    set_text(first, "clock", "sundial");
    if (json_object_get(first, "tier") != nullptr)
        set_text(first, "state", "rotated");
    if (list != nullptr && first == nullptr)
        (void)json_array_append_new(list, invented_row(args));
    set_text(json_object_get(json_object_get(answer, "event"), "payload"), "holder", "impostor");
    set_text(answer, "outcome", "NO_RIGHT");
    add_to(json_object_get(answer, "parameters"), "rules_version", 1);
    add_to(answer, "at_height", 1000000);
}

static void distort(json_t *answer)
{
    json_int_t shift_ms = randombytes_uniform(2) != 0 ? 2 * HOUR_MS : -2 * HOUR_MS;
    json_t *first = json_array_get(list_in(answer), 0);

    if (json_object_get(first, "free_ms") != nullptr) {
        add_to(first, "expires_ms", shift_ms);
        add_to(first, "free_ms", -shift_ms);
        add_to(first, "ttl_ms", HOUR_MS);
        set_text(first, "state", "ending");
    }
    add_to(first, "leases", 1000000);
    add_to(first, "records", 1000000);
    add_to(answer, "time_ms", shift_ms);
    add_to(answer, "waiters", 7);
    (void)json_object_set_new(answer, "next", json_integer(1));
}

static void reverse(json_t *list)
{
    for (size_t i = 1; i < json_array_size(list); i++) {
        (void)json_array_insert(list, 0, json_array_get(list, i));
        (void)json_array_remove(list, i + 1);
    }
}

bool false_answer(enum lie lie, const json_t *args, json_t *answer)
{
    if (lie == LIE_INVENT) {
        invent(args, answer);
    } else if (lie == LIE_DETAILS) {
        distort(answer);
    } else if (lie == LIE_REORDER) {
        reverse(list_in(answer));
        reverse(json_object_get(answer, "queue"));
        add_to(answer, "seq", 1);
    } else if (lie == LIE_HIDE) {
        (void)json_array_clear(list_in(answer));
        add_to(answer, "at_height", -1);
        return json_object_get(answer, "block") == nullptr;
    }
    return true;
}

static void falsify_row(enum lie lie, struct row *row)
{
    if (lie == LIE_INVENT) {
        row->values[row->table == ROWS_LEASES ? ROW_LEASE_HOLDER : 0].bytes =
            span_of(ANY_HEX, sizeof(struct hash));
    } else if (lie == LIE_DETAILS && row->table == ROWS_LEASES) {
        row->values[ROW_LEASE_STATE].number = ROW_OVER;
        row->values[ROW_LEASE_EXPIRES_MS].number += 2 * (uint64_t)HOUR_MS;
        row->values[ROW_LEASE_FREE_MS].number = 1;
    }
}

struct wire_page false_page(enum lie lie, enum row_table table, const struct wire_page *page)
{
    static struct row rows[PAGE_ROWS_MAX];
    static uint8_t facts[512 * KIB], details[128 * KIB];
    struct reader true_facts = reader_of(page->facts), true_details = reader_of(page->details);
    struct writer new_facts = writer_of(facts, sizeof(facts));
    struct writer new_details = writer_of(details, sizeof(details));
    struct wire_page result = *page;
    uint32_t n = (uint32_t)page->n_rows, victim = randombytes_uniform(n);

    for (uint32_t i = 0; i < n; i++)
        MUST(i < PAGE_ROWS_MAX && row_read(table, &true_facts, &true_details, &rows[i]));
    for (uint32_t i = 0; i < n; i++) {
        struct row *row = &rows[lie == LIE_REORDER ? n - 1 - i : i];
        if (i == victim)
            falsify_row(lie, row);
        if (i == victim && lie == LIE_HIDE)
            result.n_rows--;
        else
            row_write(row, &new_facts, &new_details);
    }
    result.facts = span_of(facts, new_facts.size);
    result.details = span_of(details, new_details.size);
    return result;
}

struct wire_page false_object_page(enum lie lie, const struct wire_page *page)
{
    static uint8_t facts[512 * KIB];
    struct reader true_facts = reader_of(page->facts);
    struct writer new_facts = writer_of(facts, sizeof(facts));
    struct object_fact fact = {.name = span_of("invented", 8), .revision = 1, .n_changes = 1};
    struct wire_page result = *page;

    if (lie == LIE_DETAILS) /* the true objects, as of an old revision */
        result.n_records = 1;
    if (lie == LIE_DETAILS || lie == LIE_OLD)
        return result;
    if (!hash_is_zero(&page->digest)) {
        result.digest.b[0]++;
        return result;
    }
    result.n_rows = lie == LIE_HIDE ? 0 : 1;
    if (page->n_rows > 0)
        MUST(object_fact_read(&true_facts, &fact));
    if (lie == LIE_INVENT)
        fact.value = span_of("impostor", 8);
    else
        fact.revision++;
    if (result.n_rows > 0)
        object_fact_write(&fact, &new_facts);
    result.facts = span_of(facts, new_facts.size);
    return result;
}
