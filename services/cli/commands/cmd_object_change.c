#include "common/platform/json/json_input.h"
#include "common/platform/proof/proof.h"
#include "services/cli/front/object_write.h"
#include "services/cli/line/say.h"

/* JSON takes up to six characters for a byte of the largest transaction. */
#define FILE_BYTES_MAX (12u * MIB)
static_assert(FILE_BYTES_MAX > 6 * LARGE_EVENT_BYTES_MAX);

/* Names and texts are borrowed from the JSON. */
struct plan {
    struct write_terms terms;
    struct apm2_transaction transaction;
    struct apm2_expectation expectations[APM2_LARGE_CHANGES_MAX];
    struct apm2_change changes[APM2_LARGE_CHANGES_MAX];
    struct buf values[APM2_LARGE_CHANGES_MAX];
};

static enum apm_err read_expectations(json_t *expect, struct plan *plan,
                                      struct command_error *error)
{
    const char *name;
    json_t *revision;

    json_object_foreach(expect, name, revision)
    {
        if (!json_is_integer(revision) || json_integer_value(revision) < 0)
            return command_fail(error, APM_ERR_BAD_INPUT,
                                "expect: %s: must be a revision, or 0 for an absent object", name);
        plan->expectations[plan->transaction.n_expectations++] = (struct apm2_expectation){
            .name = name, .revision = (uint64_t)json_integer_value(revision)};
    }
    return APM_OK;
}

static enum apm_err read_puts(json_t *put, struct plan *plan, struct command_error *error)
{
    const char *name;
    json_t *value;

    json_object_foreach(put, name, value)
    {
        struct buf *bytes = &plan->values[plan->transaction.n_changes];
        buf_init(bytes, FILE_BYTES_MAX);
        if (json_is_string(value))
            (void)buf_append(bytes, json_string_value(value), json_string_length(value));
        else if (json_object_size(value) != 1 ||
                 !proof_base64_read(json_object_get(value, "base64"), bytes))
            return command_fail(error, APM_ERR_BAD_INPUT,
                                "put: %s: must be a string, or {\"base64\": ...} with padding",
                                name);
        plan->changes[plan->transaction.n_changes++] =
            (struct apm2_change){.name = name,
                                 .value = bytes->data,
                                 .value_size = bytes->size,
                                 .lease = plan->terms.lease,
                                 .lease_id = write_terms_lease_id(&plan->terms)};
    }
    return APM_OK;
}

static enum apm_err read_deletes(const json_t *names, struct plan *plan,
                                 struct command_error *error)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (name == nullptr)
            return command_fail(error, APM_ERR_BAD_INPUT, "delete: must be a list of names");
        plan->changes[plan->transaction.n_changes++] =
            (struct apm2_change){.name = name, .is_delete = true};
    }
    return APM_OK;
}

static enum apm_err read_plan(const json_t *json, struct plan *plan, struct command_error *error)
{
    json_t *expect = json_object_get(json, "expect"), *put = json_object_get(json, "put");
    const json_t *names = json_object_get(json, "delete");
    size_t n_known = (size_t)json_is_object(expect) + json_is_object(put) + json_is_array(names);

    if (n_known == 0 || n_known != json_object_size(json))
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "a transaction has one or more of \"expect\": {NAME: REVISION}, "
                            "\"put\": {NAME: VALUE} and \"delete\": [NAME], and nothing else");
    if (json_object_size(expect) > APM2_LARGE_CHANGES_MAX ||
        json_object_size(put) + json_array_size(names) > APM2_LARGE_CHANGES_MAX)
        return command_fail(error, APM_ERR_TOO_LARGE,
                            "a transaction may have %u expectations and %u changes at most",
                            APM2_LARGE_CHANGES_MAX, APM2_LARGE_CHANGES_MAX);
    enum apm_err err = read_expectations(expect, plan, error);
    if (err == APM_OK)
        err = read_puts(put, plan, error);
    return err == APM_OK ? read_deletes(names, plan, error) : err;
}

static enum apm_err read_json(const char *path, json_t **ret_json, struct command_error *error)
{
    struct error_detail detail = {""};
    const enum apm_err err =
        path[strspn(path, " \t\r\n")] == '{'
            ? json_input_parse(span_of(path, strlen(path)), 0, ret_json, &detail)
            : json_input_file(path, FILE_BYTES_MAX, JSON_INPUT_DASH, ret_json, &detail);

    return err == APM_OK ? err : command_fail(error, err, "%s", detail.text);
}

int cmd_object_change(const struct invocation *invocation)
{
    struct plan plan = {
        .transaction = {.expectations = plan.expectations, .changes = plan.changes}};
    struct command_error error = {0};
    json_t *json = nullptr;

    bool is_read = write_terms_read(invocation, &plan.terms, &error) == APM_OK &&
                   read_json(invocation->args[0], &json, &error) == APM_OK &&
                   read_plan(json, &plan, &error) == APM_OK;
    int code = is_read ? object_write_transaction(invocation, &plan.transaction, &plan.terms)
                       : say_error(invocation, &error);
    for (size_t i = 0; i < N_ELEMENTS(plan.values); i++)
        buf_release(&plan.values[i]);
    json_decref(json);
    return code;
}
