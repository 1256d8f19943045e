#include <stdio.h>
#include <unistd.h>

#include "services/cli/line/parse_value.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/evidence_file.h"
#include "services/cli/output/output_json.h"
#include "services/cli/output/output_text.h"

constexpr unsigned PAGE_ROWS = 500;
constexpr unsigned TERMINAL_ROWS = 100;
constexpr unsigned ROWS_MAX = 1000000;

/* Into a file goes everything, as JSON: the runbook saves it before anything else. */
static bool is_saved(void)
{
    return isatty(STDOUT_FILENO) != 1;
}

static json_t *page_args(const struct invocation *invocation, uint64_t room, const json_t *next)
{
    json_t *args = json_pack("{s:I}", "limit", (json_int_t)(room < PAGE_ROWS ? room : PAGE_ROWS));
    const char *fault_type = invocation->option[OPTION_fault_type];

    if (fault_type != nullptr)
        (void)json_object_set_new(args, "fault_type", json_string(fault_type));
    if (next != nullptr)
        (void)json_object_set_new(args, "before", json_integer(json_integer_value(next)));
    return args;
}

/* Page by page; ret_body is the last answer with the rows of all of them. */
static enum apm_err ask_all(const struct invocation *invocation, uint64_t limit, json_t **ret_body,
                            struct command_error *error)
{
    json_t *all = json_array();
    json_t *page = nullptr;
    uint32_t at = 0;

    for (;;) {
        json_t *args =
            page_args(invocation, limit - json_array_size(all), json_object_get(page, "next"));
        const struct request request = {"byzantine-monitor", "evidence_list", args};
        json_decref(page);
        page = nullptr;
        enum apm_err err = ask_page(&invocation->target, &request, &at, &page, error);
        json_decref(args);
        if (err != APM_OK) {
            json_decref(all);
            return err;
        }
        (void)json_array_extend(all, json_object_get(page, "evidence"));
        if (json_object_get(page, "next") == nullptr || json_array_size(all) >= limit)
            break;
    }
    (void)json_object_set_new(page, "evidence", all);
    (void)json_object_del(page, "next");
    (void)json_object_set_new(page, "truncated",
                              json_boolean(json_array_size(all) < json_u64(page, "total")));
    *ret_body = page;
    return APM_OK;
}

/* What is saved has to convince others later, so each row gets its signed record: `verify` takes
 * the whole file. */
static enum apm_err add_records(const struct target *target, json_t *body,
                                struct command_error *error)
{
    json_t *row = nullptr;
    uint64_t newest = 0;
    size_t i = 0;

    json_array_foreach(json_object_get(body, "evidence"), i, row)
    {
        json_t *args = json_pack("{s:s}", "id", json_text(row, "id"));
        const struct request request = {"byzantine-monitor", "evidence_get", args};
        json_t *whole = nullptr;
        enum apm_err err = ask_service(target, &request, &whole, error);
        json_decref(args);
        if (err != APM_OK)
            return err;
        (void)json_object_set(row, "record", json_object_get(whole, "record"));
        json_decref(whole);
        if (json_u64(row, "epoch") > newest)
            newest = json_u64(row, "epoch");
    }
    return evidence_add_epochs(target, newest, body, error);
}

static void add_row(struct table *table, const json_t *row)
{
    char term[SCALAR_BYTES], count[SCALAR_BYTES], id[17];

    scalar_text(json_object_get(row, "term"), term);
    scalar_text(json_object_get(row, "count"), count);
    (void)snprintf(id, sizeof(id), "%s", json_text(row, "id"));
    table_add(table, (const char *[]){id, json_text(row, "timestamp"), json_text(row, "fault_type"),
                                      json_text(row, "validator_id"), term, count,
                                      json_flag(row, "attributable") ? "yes" : "no",
                                      json_flag(row, "acknowledged") ? "yes" : "no"});
}

static void print_text(const json_t *body)
{
    static const char *const headers[] = {"ID",   "TIME",  "FAULT TYPE", "VALIDATOR",
                                          "TERM", "COUNT", "PROVEN",     "ACKNOWLEDGED"};
    struct table table;
    size_t i = 0;
    json_t *row = nullptr;

    table_init(&table, headers, N_ELEMENTS(headers));
    json_array_foreach(json_object_get(body, "evidence"), i, row) add_row(&table, row);
    table_print(&table);
    (void)printf("%zu of %llu shown, %llu unacknowledged\n",
                 json_array_size(json_object_get(body, "evidence")),
                 (unsigned long long)json_u64(body, "total"),
                 (unsigned long long)json_u64(body, "unacknowledged"));
}

/* Whoever is proven to have broken the rules may be taken out, once the proof is safe. */
static void print_next(const struct invocation *invocation, const json_t *body)
{
    const json_t *row = nullptr;
    size_t i = 0;
    char removal[128];

    json_array_foreach(json_object_get(body, "evidence"), i, row)
    {
        if (json_flag(row, "acknowledged") || !json_flag(row, "attributable"))
            continue;
        advice_write(removal, sizeof(removal), "apm2 consensus remove-validator --id %s",
                     json_text(row, "validator_id"));
        (void)fflush(stdout);
        (void)fprintf(
            stderr, "next: %s\n",
            say_next(invocation, "apm2 consensus byzantine-evidence list > evidence.json").text);
        (void)fprintf(stderr, "next: %s\n", say_next(invocation, removal).text);
        return;
    }
}

int cmd_consensus_byzantine_evidence_list(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t limit = is_saved() ? ROWS_MAX : TERMINAL_ROWS;
    json_t *body = nullptr;

    enum apm_err err =
        parse_u64(invocation, OPTION_limit, (struct bounds){1, ROWS_MAX}, &limit, &error);
    if (err == APM_OK)
        err = ask_all(invocation, limit, &body, &error);
    if (err == APM_OK && is_saved())
        err = add_records(&invocation->target, body, &error);
    if (err != APM_OK)
        return say_error(invocation, &error);
    if (say_is_json(invocation) || is_saved()) {
        output_json(body);
    } else {
        print_text(body);
        print_next(invocation, body);
    }
    json_decref(body);
    return 0;
}
