#include "services/libapm2/base/failure.h"

#include <stdio.h>
#include <string.h>

#include "common/platform/json/json_read.h"

bool apm2_fail(struct apm2_error_detail *ret_detail, enum apm_err err, const char *text)
{
    if (ret_detail != nullptr) {
        (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s", apm_err_name(err));
        (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s",
                       text != nullptr && text[0] != 0 ? text : apm_err_text(err));
    }
    return false;
}

bool apm2_pass_on(struct apm2_error_detail *ret_detail, const struct apm2_error_detail *why)
{
    if (ret_detail != nullptr)
        *ret_detail = *why;
    return false;
}

bool apm2_fail_forked(struct apm2_error_detail *ret_detail)
{
    return apm2_fail(ret_detail, APM_ERR_FORKED,
                     "this object was opened before a fork and belongs to the parent process: "
                     "open a new one in the child");
}

json_t *answer_read(const char *text)
{
    struct error_detail detail;

    if (json_check_cost(span_of(text, strlen(text)), JSON_COST_PAYLOAD, &detail) != APM_OK)
        return nullptr;
    return json_loads(text, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, nullptr);
}

/* Errors about leases and objects come only from outcomes: callers act on them. */
void refusal_read(const char *error, const char *text, struct apm2_error_detail *ret_detail)
{
    json_t *body = text[0] == '{' ? answer_read(text) : nullptr;
    const char *message = json_string_value(json_object_get(body, "message"));
    bool is_outcome = strncmp(error, "LEASE_", strlen("LEASE_")) == 0 ||
                      outcome_named(span_of(error, strlen(error)), &(uint8_t){0});

    (void)snprintf(ret_detail->error, sizeof(ret_detail->error), "%s",
                   is_outcome || error[0] == 0 ? apm_err_name(APM_ERR_REJECTED) : error);
    (void)snprintf(ret_detail->text, sizeof(ret_detail->text), "%s",
                   message != nullptr ? message : text);
    make_printable(ret_detail->text);
    json_decref(body);
}

void make_printable(char *text)
{
    for (; *text != 0; text++)
        if ((unsigned char)*text < ' ' || *text == '\x7f')
            *text = '?';
}
