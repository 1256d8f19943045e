#include "common/platform/json/json_field.h"
#include "services/cli/front/lease_command.h"
#include "services/cli/line/parse_value.h"

int cmd_lease_issue(const struct invocation *invocation)
{
    struct command_error error = {0};
    uint64_t ttl_ms = 0;
    const char *holder = invocation->option[OPTION_holder];
    const char *session = invocation->option[OPTION_session];
    struct hash_text session_id = {""};
    if (parse_ms(invocation, OPTION_ttl, &ttl_ms, &error) != APM_OK ||
        parse_check_lease_ttl(ttl_ms, &error) != APM_OK ||
        (session != nullptr && parse_hash(session, "--session", &session_id, &error) != APM_OK))
        return say_error(invocation, &error);
    json_t *payload = json_pack("{s:s, s:I}", "holder", holder, "ttl_ms", (json_int_t)ttl_ms);
    if (session != nullptr)
        (void)json_object_set_new(payload, "session", json_string(session_id.text));
    return lease_command(invocation, EVENT_LeaseIssued, payload);
}
