#include "services/cli/ops/login/id_token.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/json/json_field.h"
#include "common/platform/keys/caller_file.h"
#include "common/platform/net/http_client.h"
#include "common/platform/os/file.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/quote.h"
#include "services/cli/ops/login/login_plan.h"

/* Not the token that every pod has: a gateway could replay that one at the Kubernetes API. */
#define POD_TOKEN_FILE "/var/run/secrets/apm2/token"
#define TOKEN_BYTES_MAX (12u * KIB)
#define BLANKS " \t\r\n"

static const char *variable(const char *name)
{
    const char *value = getenv(name);

    return value != nullptr && value[0] != 0 ? value : nullptr;
}

/* The form is checked so that another secret, named by mistake, is sent nowhere. */
static enum apm_err take(const char *text, const char *source, char **ret_token,
                         struct command_error *error)
{
    size_t size = 0, n_dots = 0;

    text += strspn(text, BLANKS);
    if (text[0] == 0)
        return command_fail(error, APM_ERR_BAD_INPUT, "%s gives no OIDC token: it is empty",
                            source);
    if (strncasecmp(text, "Bearer ", 7) == 0 || strncasecmp(text, "Authorization:", 14) == 0)
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "%s gives an HTTP header; give the token alone, without \"Bearer\"",
                            source);
    for (; text[size] != 0 &&
           (isalnum((unsigned char)text[size]) || strchr("-_.", text[size]) != nullptr);
         size++)
        n_dots += text[size] == '.';
    if (n_dots != 2 || size > TOKEN_BYTES_MAX || text[size + strspn(text + size, BLANKS)] != 0)
        return command_fail(error, APM_ERR_BAD_INPUT,
                            "%s gives no OIDC token, which has three parts with dots between them, "
                            "and at most 12 KiB",
                            source);
    *ret_token = mem_printf("%.*s", (int)size, text);
    return APM_OK;
}

static enum apm_err read_file(const char *path, const char *source, char **ret_token,
                              struct command_error *error)
{
    const bool is_input = strcmp(path, "-") == 0;
    const int fd = is_input ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    struct buf text;

    if (fd < 0)
        return command_fail(error, file_err(errno), "%s: cannot open the file: %m", source);
    buf_init(&text, 4 * TOKEN_BYTES_MAX);
    enum apm_err err = file_read_on(fd, 2 * TOKEN_BYTES_MAX, &text);
    err = err == APM_OK ? take(buf_str(&text), source, ret_token, error)
                        : command_fail(error, err, "%s: %s", source, apm_err_text(err));
    if (!is_input)
        (void)close(fd);
    buf_release(&text);
    return err;
}

/* The path is quoted with care, because it may be the token itself. */
static enum apm_err read_named_file(const char *path, char **ret_token, struct command_error *error)
{
    char *source = mem_printf("--token-file %s", quote_typed(file_name_shown(path)).text);
    const enum apm_err err = read_file(path, source, ret_token, error);

    free(source);
    return err;
}

static enum apm_err ask_github(const char *endpoint, const struct id_token_need *need,
                               char **ret_token, bool *ret_is_passing, struct command_error *error)
{
    struct error_detail detail = {""};
    struct buf url, body;
    unsigned status = 0;
    bool is_untrusted = false;

    buf_init(&url, MIB);
    buf_printf(&url, "%s%caudience=", endpoint, strchr(endpoint, '?') != nullptr ? '&' : '?');
    for (const unsigned char *at = (const unsigned char *)need->audience; *at != 0; at++)
        buf_printf(&url, isalnum(*at) ? "%c" : "%%%02X", *at);
    const struct fetch_request request = {.url = buf_str(&url),
                                          .bearer = variable("ACTIONS_ID_TOKEN_REQUEST_TOKEN"),
                                          .timeout_ms = need->timeout_ms,
                                          .ret_is_untrusted = &is_untrusted,
                                          .bytes_max = 2 * TOKEN_BYTES_MAX};
    enum apm_err err = http_fetch(&request, &status, &body, &detail);
    buf_release(&url);
    *ret_is_passing = err == APM_OK ? login_status_is_passing(status)
                                    : err == APM_ERR_UNREACHABLE && !is_untrusted;
    if (err != APM_OK)
        return command_fail(error, err, "cannot get a token from GitHub Actions: %s", detail.text);
    json_t *answer = json_loads(buf_str(&body), 0, nullptr);
    if (status == 200) {
        err = take(json_text(answer, "value"), "GitHub Actions", ret_token, error);
    } else {
        err = command_fail(error, *ret_is_passing ? APM_ERR_UNREACHABLE : APM_ERR_DENIED,
                           "GitHub Actions gives no token: status %u", status);
        command_hint(
            error, "%-s",
            *ret_is_passing
                ? "its token service is failing; run the job again, or give a longer --timeout"
                : "the job needs the permission `id-token: write`");
    }
    json_decref(answer);
    buf_release(&body);
    return err;
}

enum apm_err id_token_caller(const char *given, const char **ret_name,
                             struct command_error *ret_error)
{
    const bool is_option = given != nullptr;
    const char *name = is_option ? given : variable("APM2_CALLER");

    if (name != nullptr && !caller_name_is_valid(name))
        return command_fail(ret_error, APM_ERR_USAGE,
                            "%s: a caller's name has 1 to %u letters, digits, - and _",
                            is_option ? "--caller" : "APM2_CALLER", CALLER_NAME_MAX);
    *ret_name = name;
    return APM_OK;
}

bool id_token_can_be_found_again(const char *path)
{
    struct stat status;

    return path == nullptr ||
           (strcmp(path, "-") != 0 && (stat(path, &status) != 0 || S_ISREG(status.st_mode)));
}

enum apm_err id_token_find(const struct id_token_need *need, char **ret_token, bool *ret_is_passing,
                           struct command_error *ret_error)
{

    const char *given = variable(ID_TOKEN_VARIABLE),
               *github = variable("ACTIONS_ID_TOKEN_REQUEST_URL");

    *ret_is_passing = false;
    if (need->file != nullptr)
        return read_named_file(need->file, ret_token, ret_error);
    if (given != nullptr)
        return take(given, ID_TOKEN_VARIABLE, ret_token, ret_error);
    if (github != nullptr && need->audience != nullptr)
        return ask_github(github, need, ret_token, ret_is_passing, ret_error);
    if (access(POD_TOKEN_FILE, F_OK) == 0)
        return read_file(POD_TOKEN_FILE, POD_TOKEN_FILE, ret_token, ret_error);
    (void)command_fail(ret_error, APM_ERR_USAGE, "no OIDC token was found");
    command_hint(ret_error, "give --token-file or " ID_TOKEN_VARIABLE
                            "; in GitHub Actions, the permission `id-token: write`; in a pod, a "
                            "projected token at " POD_TOKEN_FILE);
    return ret_error->err;
}
