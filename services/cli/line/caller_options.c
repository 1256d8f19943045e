#include "services/cli/line/caller_options.h"

#include "services/cli/line/parse_value.h"

enum apm_err caller_options_folder(const struct invocation *invocation,
                                   struct caller_folder *ret_folder,
                                   struct command_error *ret_error)
{
    return caller_folder_find(&invocation->target, invocation->option[OPTION_callers], ret_folder,
                              ret_error);
}

struct credential_request caller_options_credential(const struct invocation *invocation,
                                                    struct option_values *room)
{
    *room = option_values(invocation, OPTION_claim);
    return (struct credential_request){
        .certificate = invocation->option[OPTION_certificate],
        .authority = {invocation->option[OPTION_authority],
                      {[CLIENT_COMMON_NAME] = invocation->option[OPTION_common_name],
                       [CLIENT_URI] = invocation->option[OPTION_uri],
                       [CLIENT_DNS_NAME] = invocation->option[OPTION_dns_name]}},
        .oidc = {.issuer = invocation->option[OPTION_issuer],
                 .audience = invocation->option[OPTION_audience],
                 .subject_claim = invocation->option[OPTION_subject_claim],
                 .jwks = invocation->option[OPTION_jwks],
                 .issuer_ca = invocation->option[OPTION_issuer_ca],
                 .claims = option_words(room),
                 .is_needed = has_option(invocation, OPTION_login)},
    };
}

enum apm_err login_max_read(const struct invocation *invocation, struct caller_file *file,
                            struct command_error *ret_error)
{
    uint64_t ms = file->login_max_ms;

    if (has_option(invocation, OPTION_login_max) && !file->allows_login)
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--login-max is only for a caller that is added with --login");
    if (parse_ms(invocation, OPTION_login_max, &ms, ret_error) != APM_OK)
        return ret_error->err;
    if (ms > EVENT_TTL_MAX_MS || (ms > 0 && ms < 1000))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "--login-max: give a second to a year, or 0s for no extensions");
    file->login_max_ms = ms;
    return APM_OK;
}
