#include "services/cli/object/key_naming.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/platform/os/log.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/ssh_key.h"
#include "services/cli/line/say.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/line/definition_flags.h"
#include "services/cli/submit/actor_key.h"
#include "services/cli/submit/capability_payload.h"
#include "services/cli/submit/full_table.h"
#include "services/cli/submit/grantee.h"
#include "services/cli/submit/submit_input.h"

enum apm_err key_naming_give(struct object_writer *writer, const struct key *key, struct span name,
                             struct command_error *ret_error)
{
    char subject[ACTOR_KEY_TEXT], hex[2 * EVENT_KEY_NAME_MAX + 1];

    if (named_key_check(name, ret_error) != APM_OK)
        return ret_error->err;
    actor_key_text(key, subject);
    hex_encode(name.data, name.size, hex);
    const enum apm_err err = object_writer_event(
        writer, "KeyNamed",
        json_pack("{s:s, s:s*}", "subject", subject, "name", name.size > 0 ? hex : nullptr),
        ret_error);
    command_advise(ret_error, ABOUT_KEY_NAME, subject);
    return err;
}

static void warn(const struct command_error *error)
{
    (void)fprintf(stderr, "apm2: warning: a key got no name: %s%s%s\n", error->message,
                  error->hint[0] != 0 ? "; " : "", error->hint);
}

/* "keys/ann.lee.pub.pem" gives "ann.lee". Empty: the text names no such file. */
static struct span stem_of(const char *path)
{
    static const char *const endings[] = {".pem", ".pub", ".key", ".keys"};
    const char *name = strrchr(path, '/') != nullptr ? strrchr(path, '/') + 1 : path;
    size_t size = strlen(name);

    if (ssh_key_is_in(log_text(path))) /* its comment may look like a file's name */
        return span_of(name, 0);
    for (size_t i = 0; i < N_ELEMENTS(endings); i++) {
        const size_t n = strlen(endings[i]);
        if (size > n && strncmp(name + size - n, endings[i], n) == 0)
            size -= n;
    }
    return span_of(name, size < strlen(name) ? size : 0);
}

static void name_one(struct object_writer *writer, const char *value, const json_t *names)
{
    const char *text = named_key_text(value);
    const bool is_explicit = text != value;
    const struct span name =
        is_explicit ? span_of(value, (size_t)(text - value) - 1) : stem_of(text);
    struct command_error error = {0};
    char hex[ACTOR_KEY_TEXT];
    struct key key;

    if (name.size == 0)
        return;
    if (actor_key_read(text, nullptr, &key, &error) == APM_OK) {
        actor_key_text(&key, hex);
        const char *present = json_string_value(json_object_get(names, hex));
        if (present == nullptr || (is_explicit && !span_eq(name, log_text(present))))
            error.err = key_naming_give(writer, &key, name, &error);
    }
    if (error.err != APM_OK && is_explicit)
        warn(&error);
}

void key_naming_of_options(struct object_writer *writer)
{
    const struct invocation *invocation = writer->invocation;
    json_t *names = nullptr;

    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        if (invocation->repeats[i].option != OPTION_approver &&
            invocation->repeats[i].option != OPTION_requester)
            continue;
        if (names == nullptr)
            names = key_names_read(&invocation->target);
        name_one(writer, invocation->repeats[i].value, names);
    }
    json_decref(names);
}

static int report_grant(const struct grantor *grantor, const char *type, const struct batch *batch)
{
    if (grantor->amendment != nullptr && batch->state == BATCH_FINAL &&
        batch->codes[0] == OUTCOME_APPLIED && batch->codes[1] != OUTCOME_APPLIED)
        return ttl_limit_report_failure(grantor->invocation, batch->codes[1]);
    return submit_report_event(grantor->invocation, type, grantor->session, batch);
}

static int submit_grant(const struct invocation *invocation, json_t *payload,
                        struct grantee *grantee, ttl_limit_check *check)
{
    const char *parent = invocation->option[OPTION_parent], *space = invocation->target.space;
    const char *type = parent != nullptr ? "CapabilityDelegated" : "CapabilityGranted";
    struct command_error error = {0};
    struct submit_session session;
    struct batches batches = {0};
    uint64_t limit_ms = 0;

    if (parent != nullptr)
        (void)json_object_set_new(payload, "from", json_string(parent));
    if (submit_session_open(&invocation->target, &session, &error) != APM_OK)
        return say_error(invocation, &error);
    struct grantor grantor = {invocation, &session,
                              .space = space != nullptr ? space : NAMESPACE_KERNEL};
    const int code = ttl_limit_read(invocation, &limit_ms, &error) == APM_OK &&
                             (limit_ms == 0 || check(&invocation->target, limit_ms,
                                                     apm2_key_public(session.plan.key), payload,
                                                     &grantor.amendment, &error) == APM_OK) &&
                             grantee_submit(grantee, &grantor, payload, &batches, &error) == APM_OK
                         ? report_grant(&grantor, type, batches.list)
                         : say_error(invocation, &error);
    if (batches.list != nullptr)
        submit_say_request(invocation, &session, batches.list);
    json_decref(grantor.amendment);
    batches_release(&batches);
    return code;
}

int key_naming_grant(const struct invocation *invocation, ttl_limit_check *check)
{
    const struct span name =
        log_text(has_option(invocation, OPTION_name) ? invocation->option[OPTION_name] : "");
    struct command_error error = {0};
    struct grantee grantee = {.consent.member = {""}};
    struct object_writer writer;
    json_t *payload = nullptr;

    const bool is_read = capability_payload(invocation, &payload, &grantee, &error) == APM_OK &&
                         named_key_check(name, &error) == APM_OK;
    int code = is_read ? submit_grant(invocation, payload, &grantee, check)
                       : say_error(invocation, &error);
    const struct key key = grantee.pair.public_key;
    sign_pair_wipe(&grantee.pair);
    json_decref(payload);
    if (code == 0 && name.size > 0) {
        if (object_writer_open(invocation, &writer, &error) != APM_OK ||
            key_naming_give(&writer, &key, name, &error) != APM_OK)
            warn(&error);
        code = object_writer_close(&writer, &(struct command_error){0});
    }
    if (code == 0)
        full_table_warn(invocation);
    return code;
}
