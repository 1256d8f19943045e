#include "services/cli/line/parse_value.h"

#include "common/pure/base/quantity.h"
#include "common/pure/base/text.h"
#include "common/pure/base/utf8.h"
#include "common/pure/event/event.h"
#include "common/pure/stream/eras.h"
#include "services/cli/line/help.h"
#include "services/libapm2/apm2.h"

/* One of four validators lets about as many bundles of one key wait. */
constexpr unsigned WINDOW_MAX = 4000;

static enum apm_err bad_value(const struct invocation *invocation, enum option option,
                              const char *want, struct command_error *error)
{
    char name[OPTION_TEXT_BYTES];
    help_option_text(option, name);
    return command_fail(error, APM_ERR_USAGE, "%s: \"%s\" is not %s", name,
                        invocation->option[option], want);
}

enum apm_err parse_u64(const struct invocation *invocation, enum option option,
                       struct bounds bounds, uint64_t *ret_value, struct command_error *ret_error)
{
    const char *text = invocation->option[option];
    uint64_t value = 0;
    if (text == nullptr)
        return APM_OK;
    if (!quantity_read(text, no_units, &value) || value < bounds.min || value > bounds.max) {
        char want[96];
        (void)snprintf(want, sizeof(want), "a number from %llu to %llu",
                       (unsigned long long)bounds.min, (unsigned long long)bounds.max);
        return bad_value(invocation, option, want, ret_error);
    }
    *ret_value = value;
    return APM_OK;
}

enum apm_err parse_seq(const struct invocation *invocation, uint64_t *ret_seq,
                       struct command_error *ret_error)
{
    const char *text = invocation->option[OPTION_seq];
    uint64_t seq = 0;
    if (text == nullptr)
        return APM_OK;
    const bool by_number = strncmp(text, ERAS_NUMBER_PREFIX, strlen(ERAS_NUMBER_PREFIX)) == 0;
    if (!quantity_read(by_number ? text + strlen(ERAS_NUMBER_PREFIX) : text, no_units, &seq) ||
        seq >= UINT64_C(1) << 53)
        return bad_value(invocation, OPTION_seq, "a number below 2^53, or " ERAS_NUMBER_PREFIX "N",
                         ret_error);
    *ret_seq = by_number ? seq | APM2_BY_NUMBER : seq;
    return APM_OK;
}

enum apm_err parse_ms(const struct invocation *invocation, enum option option, uint64_t *ret_ms,
                      struct command_error *ret_error)
{
    const char *text = invocation->option[option];
    if (text == nullptr || quantity_read(text, duration_units, ret_ms))
        return APM_OK;
    const char *flaw = quantity_flaw(text, duration_units);
    char want[160];
    (void)snprintf(want, sizeof(want), "a time like " QUANTITY_DURATION_FORMS "%s%s",
                   flaw != nullptr ? ": " : "", flaw != nullptr ? flaw : "");
    return bad_value(invocation, option, want, ret_error);
}

enum apm_err parse_check_lease_ttl(uint64_t ttl_ms, struct command_error *ret_error)
{
    static_assert(EVENT_TTL_MAX_MS == 365ull * 24 * 60 * 60 * 1000, "the message names the limit");

    if (ttl_ms > 0 && ttl_ms <= EVENT_TTL_MAX_MS)
        return APM_OK;
    return command_fail(ret_error, APM_ERR_BAD_INPUT, "--ttl: a lease must last %s",
                        ttl_ms == 0 ? "longer than 0s" : "365d or less");
}

enum apm_err parse_hash(const char *text, const char *label, struct hash_text *ret_digits,
                        struct command_error *ret_error)
{
    struct hash hash;

    if (!text_hex_read(text, sizeof(hash.b), hash.b))
        return command_fail(ret_error, APM_ERR_USAGE, "%s: must be 64 hex digits", label);
    *ret_digits = hash_to_text(&hash);
    return APM_OK;
}

static bool is_utf8(const char *text)
{
    return utf8_is_valid(span_of(text, strlen(text)));
}

static bool is_name_option(enum option option)
{
    static const enum option names[] = {OPTION_namespace, OPTION_holder, OPTION_prefix,
                                        OPTION_right,     OPTION_parent, OPTION_reason,
                                        OPTION_name,      OPTION_policy, OPTION_and_prefix};

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        if (option == names[i])
            return true;
    return false;
}

static bool begins_with_name(const struct command *command)
{
    static const char *const names[] = {"RESOURCE", "ID",       "NAME",
                                        "POLICY",   "[POLICY]", "TYPE|DIGEST"};
    const size_t size = strcspn(command->positionals, " ");

    for (size_t i = 0; i < N_ELEMENTS(names); i++)
        if (size == strlen(names[i]) && memcmp(command->positionals, names[i], size) == 0)
            return true;
    return false;
}

enum apm_err parse_check_names(const struct invocation *invocation, struct command_error *ret_error)
{
    static const char advice[] = "is not UTF-8; type it in ASCII, or set the terminal to UTF-8";

    if (invocation->n_args > 0 && begins_with_name(invocation->command) &&
        !is_utf8(invocation->args[0]))
        return command_fail(ret_error, APM_ERR_USAGE, "the first argument %s", advice);
    for (uint32_t i = 0; i < invocation->n_repeats; i++) {
        const enum option option = invocation->repeats[i].option;
        if (is_name_option(option) && !is_utf8(invocation->repeats[i].value))
            return command_fail(ret_error, APM_ERR_USAGE, "--%s %s", option_table[option].name,
                                advice);
    }
    return APM_OK;
}

const char *parse_prefix(const struct invocation *invocation)
{
    return invocation->option[OPTION_prefix];
}

enum apm_err parse_check_no_pattern(const struct invocation *invocation,
                                    struct command_error *ret_error)
{
    const char *name = invocation->n_args > 0 ? invocation->args[0] : "";

    if (name[0] == 0 || name[strlen(name) - 1] != '*' || has_option(invocation, OPTION_yes))
        return APM_OK;
    (void)command_fail(ret_error, APM_ERR_USAGE, "a name is not a pattern");
    command_hint(ret_error, "for all below a prefix, use --prefix without the star; for a name "
                            "that ends with a star, add --yes");
    return APM_ERR_USAGE;
}

enum apm_err parse_target(struct invocation *invocation, struct command_error *ret_error)
{
    struct target *target = &invocation->target;

    *target = (struct target){
        .cluster = invocation->option[OPTION_cluster],
        .dev_dir = invocation->option[OPTION_dir],
        .node = invocation->option[OPTION_node],
        .config = invocation->option[OPTION_config],
        .key = invocation->option[OPTION_key],
        .space = invocation->option[OPTION_namespace],
        .trusts_node = has_option(invocation, OPTION_trust_node),
        .is_stale = has_option(invocation, OPTION_stale),
        .needs_confirmation = has_option(invocation, OPTION_confirmed),
        .has_timeout = has_option(invocation, OPTION_timeout),
        .request_id = invocation->option[OPTION_request_id],
    };
    if (parse_ms(invocation, OPTION_timeout, &target->timeout_ms, ret_error) != APM_OK ||
        parse_u64(invocation, OPTION_expiry, (struct bounds){1, BUNDLE_EXPIRY_HEIGHTS_MAX},
                  &target->expiry_heights, ret_error) != APM_OK ||
        parse_u64(invocation, OPTION_window, (struct bounds){1, WINDOW_MAX}, &target->window,
                  ret_error) != APM_OK)
        return ret_error->err;
    if (target->request_id != nullptr && target->request_id[0] == 0)
        return command_fail(ret_error, APM_ERR_USAGE, "--request-id: the request has no name");
    return APM_OK;
}
