#include "services/cli/line/say.h"

#include <jansson.h>
#include <ctype.h>
#include <openssl/err.h>
#include <openssl/ui.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/one_line.h"
#include "services/cli/line/confirm.h"
#include "services/cli/line/denied_read.h"
#include "services/cli/line/progress_pace.h"
#include "services/cli/line/terminal.h"

/* Of an option that is added to a suggested command, with its value. */
constexpr unsigned OPTION_BYTES_MAX = 240;

bool say_is_json(const struct invocation *invocation)
{
    return has_option(invocation, OPTION_json);
}

bool say_has_colour(const struct invocation *invocation)
{
    const char *no_color = getenv("NO_COLOR"), *term = getenv("TERM");
    if (has_option(invocation, OPTION_no_color) || (no_color != nullptr && no_color[0] != 0))
        return false;
    if (term == nullptr || strcmp(term, "dumb") == 0)
        return false;
    return isatty(STDOUT_FILENO) == 1;
}

static bool shows_progress(void)
{
    const char *term = getenv("TERM");
    return isatty(STDERR_FILENO) == 1 && term != nullptr && strcmp(term, "dumb") != 0;
}

static void say_json(const struct command_error *error)
{
    json_t *object = json_pack("{s:s, s:o}", "code", apm_err_name(error->err), "message",
                               json_of_bytes(error->message));

    if (error->hint[0] != 0)
        (void)json_object_set_new(object, "hint", json_of_bytes(error->hint));
    if (json_array_size(error->causes) > 0)
        (void)json_object_set(object, "causes", error->causes);
    (void)json_dumpf(object, stderr, JSON_COMPACT);
    (void)fputc('\n', stderr);
    json_decref(object);
}

/* For errors about which the command itself has nothing better to suggest. */
static const char *usual_hint(enum apm_err err)
{
    static const struct {
        enum apm_err err;
        const char *hint;
    } hints[] = {
        {APM_ERR_TIMED_OUT, "try again, or wait longer with --timeout"},
        {APM_ERR_DB_UNREACHABLE, "apm2 doctor"},
        {APM_ERR_DB_FAILED, "apm2 doctor"},
        {APM_ERR_DB_DAMAGED, "apm2 ledger repair"},
        {APM_ERR_CONFIG, "apm2 doctor"},
        /* The cause may also be an ssh-agent, a passphrase, a pipe or a variable. */
        {APM_ERR_KEY_FILE, "fix this and try again, or use another key"},
        {APM_ERR_SCHEMA_VERSION, "apm2 doctor"},
        {APM_ERR_GENESIS, "get the cluster's signed genesis.json, unchanged, from its operator"},
        {APM_ERR_DENIED, "repeat it as root, or as the user who owns the node's files"},
        {APM_ERR_READ_ONLY, "findmnt -O ro; dmesg | tail  # a failing disk turns read-only"},
        {APM_ERR_NO_SPACE, "df -h"},
        {APM_ERR_QUOTA, "delete files of this user, or raise the user's quota"},
        {APM_ERR_FILE_LIMIT, "ulimit -f"},
        {APM_ERR_PROGRAM_TOO_OLD, SAY_INSTALL_NEWER},
    };
    for (size_t i = 0; i < N_ELEMENTS(hints); i++) {
        if (hints[i].err == err)
            return hints[i].hint;
    }
    return "";
}

/* As the user's name in `createdb --owner apm2`. An option that ends a command has punctuation or a
 * quotation mark behind it. */
static bool follows_option(const char *line, const char *at)
{
    const char *word = at - 1;

    while (word > line && word[-1] != ' ')
        word--;
    return word[0] == '-' && isalpha((unsigned char)at[-2]);
}

/* A line may name several commands, and each is about the cluster. */
static bool is_about_cluster(const char *line, const char *at)
{
    return strncmp(at, "apm2 ", 5) == 0 &&
           (at == line || (at[-1] == ' ' && !follows_option(line, at))) &&
           strncmp(at, "apm2 help", 9) != 0;
}

/* Looks only at our own words, and not into quoted names. */
static bool mentions(const char *line, const char *words)
{
    for (size_t at = 0; line[at] != 0; at += max_u64(advice_step(line, at), 1))
        if (strncmp(line + at, words, strlen(words)) == 0)
            return true;
    return false;
}

/* The size of "apm2 WORDS" at this place, if that command takes a namespace; otherwise 0. */
static size_t namespace_place(const char *, const char *at)
{
    size_t place = 0;

    for (uint32_t i = 0; i < n_commands && strncmp(at, "apm2 ", 5) == 0; i++) {
        const struct command *command = &command_table[i];
        const size_t size = strlen(command->words);
        if (strncmp(at + 5, command->words, size) == 0 && strchr(" `", at[5 + size]) != nullptr &&
            command->options(OPTION_namespace))
            place = max_u64(place, 5 + size);
    }
    return place;
}

static size_t cluster_place(const char *line, const char *at)
{
    return is_about_cluster(line, at) ? strlen("apm2") : 0;
}

/* Gives the option to each command of the line that has a place for it, unless the line has that
 * option already. */
static struct advice with_option(const char *line, size_t (*place_of)(const char *, const char *),
                                 const char *option, const char *value)
{
    struct advice longer = {""};
    char words[OPTION_BYTES_MAX];
    size_t copied = 0;

    if (value == nullptr || mentions(line, option))
        return advice("%-s", line);
    advice_write(words, sizeof(words), " %-s %s", option, value);
    for (size_t at = 0; line[at] != 0; at += max_u64(advice_step(line, at), 1)) {
        const size_t place = place_of(line, line + at);
        if (place == 0)
            continue;
        longer =
            advice("%-s%-.*s%-s", longer.text, (int)(at + place - copied), line + copied, words);
        copied = at + place;
    }
    return advice("%-s%-s", longer.text, line + copied);
}

/* Without it, a command would show or take the lease of the same name in the default namespace. */
static struct advice with_namespace(const struct invocation *invocation, const char *line)
{
    return with_option(line, namespace_place, "--namespace", invocation->target.space);
}

/* A cluster of `apm2 dev` has its own way to name nodes. */
struct advice say_next(const struct invocation *invocation, const char *command)
{
    const char *dir = invocation->option[OPTION_dir];
    struct advice next = with_namespace(invocation, command);

    if (mentions(command, "--dir") || mentions(command, "apm2 --cluster"))
        return next;
    if (!mentions(command, "apm2 dev "))
        next = with_option(next.text, cluster_place, "--node", invocation->option[OPTION_node]);
    return with_option(next.text, cluster_place, "--cluster",
                       dir != nullptr ? dir : invocation->option[OPTION_cluster]);
}

/* Is the mistake in what was typed? A command with --parameter makes the genesis itself. */
static bool is_about_line(const struct invocation *invocation, enum apm_err err)
{
    bool makes_genesis =
        invocation->command != nullptr && invocation->command->options(OPTION_parameter);

    return err == APM_ERR_USAGE || err == APM_ERR_BAD_INPUT ||
           (err == APM_ERR_GENESIS && makes_genesis);
}

int say_error(const struct invocation *invocation, const struct command_error *error)
{
    if (error->err == APM_OK)
        return 0;
    struct command_error said = *error;
    if (said.is_denied_read)
        denied_read_hint(invocation, &said);
    if (is_about_line(invocation, said.err) && said.hint[0] == 0)
        command_hint(
            &said, "apm2 help%-s",
            invocation->command != nullptr ? advice(" %-s", invocation->command->words).text : "");
    if (said.hint[0] == 0)
        command_hint(&said, "%-s", usual_hint(said.err));
    (void)fflush(stdout);
    if (say_is_json(invocation)) {
        command_hint(&said, "%-s", with_namespace(invocation, said.hint).text);
        say_json(&said);
        json_decref(said.causes);
        return apm_err_exit(said.err);
    }
    /* They may quote a file, or another node. */
    one_line_mask(said.message, false);
    one_line_mask(said.hint, false);
    (void)fprintf(stderr, "apm2: %s\n", said.message);
    for (size_t i = 0; i < json_array_size(said.causes); i++) {
        char *cause = mem_strdup(json_string_value(json_array_get(said.causes, i)));
        one_line_mask(cause, false);
        (void)fprintf(stderr, "  %s\n", cause);
        free(cause);
    }
    json_decref(said.causes);
    if (said.hint[0] != 0)
        (void)fprintf(stderr, "next: %s\n", say_next(invocation, said.hint).text);
    return apm_err_exit(error->err);
}

int say_usage(const struct invocation *invocation, const char *format, ...)
{
    struct command_error error = {.err = APM_ERR_USAGE};
    va_list args;
    va_start(args, format);
    (void)vsnprintf(error.message, sizeof(error.message), format, args);
    va_end(args);
    return say_error(invocation, &error);
}

/* ---- the listener ---- */

/* A process has one user, and one standard error. */
static const struct invocation *listened;
static struct progress_pace pace;

/* With --json, notes are left out. */
static void hear(enum telling kind, const char *text)
{
    if (kind == TELLING_NOTE && say_is_json(listened))
        return;
    (void)fflush(stdout);
    (void)fprintf(stderr, "apm2: %s\n", text);
}

/* With --json, a program that reads standard error gets no progress before an error's object. */
static void show_progress(const char *line)
{
    const bool is_terminal = shows_progress();

    if (!is_terminal && say_is_json(listened))
        return;
    if (line == nullptr) {
        (void)fputs(is_terminal ? "\n" : "", stderr);
        return;
    }
    if (is_terminal)
        terminal_begin_line();
    else if (!progress_pace_admits(&pace, line, clock_mono_ms()))
        return;
    (void)fprintf(stderr, "%s%s", line, is_terminal ? "" : "\n");
    (void)fflush(stderr);
}

static enum apm_err ask_consent(const char *what, struct command_error *ret_error)
{
    return confirm(listened, what, ret_error);
}

static bool ask_passphrase(const char *prompt, bool is_twice, struct passphrase *ret_passphrase)
{
    const bool is_typed = UI_UTIL_read_pw_string(ret_passphrase->text, sizeof(ret_passphrase->text),
                                                 prompt, is_twice) == 0;
    ERR_clear_error();
    return is_typed && ret_passphrase->text[0] != 0;
}

void say_listen(const struct invocation *invocation)
{
    const bool has_terminal = isatty(STDIN_FILENO) == 1 && isatty(STDERR_FILENO) == 1;

    listened = invocation;
    listener_set(&(struct listener){.hear = hear,
                                    .progress = show_progress,
                                    .is_watching = shows_progress(),
                                    .consent = ask_consent,
                                    .can_answer = confirm_has_person(invocation),
                                    .passphrase = has_terminal ? ask_passphrase : nullptr});
}

/* It leaves stdout alone, whose buffer a child shares with its parent. */
int say_not_run(int exit_code, const char *why)
{
    struct command_error error = {0};

    (void)command_fail(&error, exit_code == 127 ? APM_ERR_NOT_FOUND : APM_ERR_FAILED, "%s", why);
    if (say_is_json(listened))
        say_json(&error);
    else
        (void)fprintf(stderr, "apm2: %s\n", why);
    return exit_code;
}
