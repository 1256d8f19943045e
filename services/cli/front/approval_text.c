#include "services/cli/front/approval_text.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/platform/json/json_show.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/advice.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "common/pure/base/utf8.h"
#include "services/cli/ops/approval/approval_call.h"
#include "services/cli/ops/cluster/key_names.h"
#include "services/cli/ops/lease/lease_text.h"
#include "services/cli/output/output_text.h"

/* Enough for 4,096 values, each with a path of 32 KiB that is all escapes. */
#define TEXT_BYTES_MAX (1024u * (size_t)MIB)
constexpr int NAME_COLUMNS = 18;

#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-"

/* ---- words ---- */

static bool consists_of(struct span word, const char *characters)
{
    for (size_t i = 0; i < word.size; i++)
        if (word.data[i] == 0 || strchr(characters, word.data[i]) == nullptr)
            return false;
    return word.size > 0;
}

/* The size of the character at `i`; 0: the byte is escaped. A run of blanks could push the rest of
 * a line out of sight. */
static size_t plain_size(struct span word, size_t i)
{
    struct span rest = span_of(word.data + i, word.size - i);
    const size_t size = utf8_sequence_size(rest);
    const uint32_t c = size > 0 ? utf8_take(&rest) : 0;
    const bool is_blank = c == ' ' || c == 0x3000;
    const bool follows_blank = (i > 0 && word.data[i - 1] == ' ') ||
                               (i > 2 && memcmp(word.data + i - 3, "\xe3\x80\x80", 3) == 0);

    /* Persian and Indic words have single joiners between their letters. */
    if ((c == 0x200c || c == 0x200d) && i > 0 && word.data[i - 1] >= 0x80 && rest.size > 0 &&
        rest.data[0] >= 0xd8 && rest.data[0] <= 0xe0)
        return size;
    return utf8_is_hidden(c) || c == '\'' || (is_blank && follows_blank) ? 0 : size;
}

static void put_quoted(struct span word, struct buf *text)
{
    bool has_escape = false;

    for (size_t i = 0; i < word.size && !has_escape; i += plain_size(word, i))
        has_escape = plain_size(word, i) == 0;
    (void)buf_text(text, has_escape ? "$'" : "'");
    for (size_t i = 0, size; i < word.size; i += size > 0 ? size : 1) {
        const uint8_t c = word.data[i];
        size = plain_size(word, i);
        if (c == '\n' || c == '\t')
            (void)buf_text(text, c == '\n' ? "\\n" : "\\t");
        else if (c == '\'' || (c == '\\' && has_escape))
            (void)buf_printf(text, "\\%c", c);
        else if (size == 0)
            (void)buf_printf(text, "\\x%02x", c);
        else
            (void)buf_append(text, word.data + i, size);
    }
    (void)buf_char(text, '\'');
}

static void put_word(struct span word, struct buf *text)
{
    if (consists_of(word, LETTERS "./:=,+@%"))
        (void)buf_append_span(text, word);
    else
        put_quoted(word, text);
}

struct shown_id approval_shown_id(const json_t *approval)
{
    struct shown_id id;

    (void)advice_quote(json_text(approval, "id"), id.text, sizeof(id.text));
    return id;
}

/* ---- commands ---- */

json_t *approval_command_json(char *const *argv)
{
    json_t *command = json_array();

    for (; *argv != nullptr; argv++) {
        json_t *word = json_string(*argv);
        if (word == nullptr) {
            char *hex = mem_new(2 * strlen(*argv) + 1, 1);
            hex_encode(*argv, strlen(*argv), hex);
            word = json_pack("{s:s}", "hex", hex);
            free(hex);
        }
        MUST(json_array_append_new(command, word) == 0);
    }
    return command;
}

/* False: it is no argument as approval_command_json makes them. */
static bool put_argument(const json_t *word, struct buf *text)
{
    const json_t *hex = json_object_get(word, "hex");
    const size_t size = json_string_length(hex) / 2;

    if (json_is_string(word)) {
        put_word(json_span(word), text);
        return true;
    }
    if (json_object_size(word) != 1 || !consists_of(json_span(hex), "0123456789abcdef"))
        return false;
    char *bytes = mem_new(size + 1, 1);
    bool is_read = hex_decode(json_string_value(hex), size, bytes);
    json_t *as_text = json_stringn(bytes, size);
    bool is_argument = is_read && as_text == nullptr;

    if (is_argument)
        put_word(span_of(bytes, size), text);
    json_decref(as_text);
    free(bytes);
    return is_argument;
}

/* False, and nothing is appended: it is no command. */
static bool put_command(const json_t *command, struct buf *text)
{
    bool is_command = json_array_size(command) > 0;
    struct buf line;

    buf_init(&line, TEXT_BYTES_MAX);
    for (size_t i = 0; is_command && i < json_array_size(command); i++) {
        (void)buf_text(&line, i > 0 ? " " : "");
        is_command = put_argument(json_array_get(command, i), &line);
    }
    if (is_command)
        (void)buf_append_span(text, buf_span(&line));
    buf_release(&line);
    return is_command;
}

/* ---- values ---- */

struct walk {
    struct buf *text;
    struct buf path;
    bool is_one_line;
};

static void put_scalar(const json_t *value, struct buf *text)
{
    char *dumped = json_is_string(value) ? nullptr : json_show(value, 0);

    if (dumped != nullptr)
        (void)buf_text(text, dumped);
    else
        put_quoted(json_span(value), text);
    free(dumped);
}

static void put_line(struct walk *walk, struct span value)
{
    if (walk->is_one_line)
        (void)buf_printf(walk->text, "%s%s=", walk->text->size > 0 ? " " : "",
                         buf_str(&walk->path));
    else
        (void)buf_printf(walk->text, "  %-*s ", NAME_COLUMNS, buf_str(&walk->path));
    (void)buf_append_span(walk->text, value);
    (void)buf_text(walk->text, walk->is_one_line ? "" : "\n");
}

static void cut_path(struct walk *walk, size_t size)
{
    char *kept = mem_printf("%.*s", (int)size, buf_str(&walk->path));

    buf_clear(&walk->path);
    (void)buf_text(&walk->path, kept);
    free(kept);
}

/* A payload is at most 16 levels deep. */
static void put_value(struct walk *walk, json_t *value)
{
    const size_t path_size = walk->path.size;
    const char *name;
    size_t size;
    json_t *member;
    struct buf shown;

    buf_init(&shown, TEXT_BYTES_MAX);
    if (json_array_size(value) == 0 && json_object_size(value) == 0)
        put_scalar(value, &shown);
    else if (strcmp(buf_str(&walk->path), "action.command") == 0 && put_command(value, &shown))
        value = nullptr;
    if (shown.size > 0)
        put_line(walk, buf_span(&shown));
    buf_release(&shown);

    for (size_t i = 0; i < json_array_size(value); i++) {
        (void)buf_printf(&walk->path, "[%zu]", i);
        put_value(walk, json_array_get(value, i));
        cut_path(walk, path_size);
    }
    json_object_keylen_foreach(value, name, size, member)
    {
        (void)buf_text(&walk->path, path_size > 0 ? "." : "");
        if (consists_of(span_of(name, size), LETTERS))
            (void)buf_append(&walk->path, name, size);
        else
            put_quoted(span_of(name, size), &walk->path);
        put_value(walk, member);
        cut_path(walk, path_size);
    }
}

static void put_request(const json_t *request, bool is_one_line, struct buf *text)
{
    struct walk walk = {.text = text, .is_one_line = is_one_line};
    json_t *copy = json_deep_copy(request); /* jansson iterates only over what may change */

    buf_init(&walk.path, TEXT_BYTES_MAX);
    if (copy != nullptr)
        put_value(&walk, copy);
    buf_release(&walk.path);
    json_decref(copy);
}

void approval_request_text(const json_t *request, struct buf *text)
{
    put_request(request, false, text);
}

void approval_request_summary(const json_t *request, struct buf *text)
{
    if (!put_command(json_object_get(json_object_get(request, "action"), "command"), text))
        put_request(request, true, text);
}

/* ---- a whole approval ---- */

struct key_label approval_requester(const json_t *approval, int n_digits)
{
    return key_label(approval, "requester", json_object_get(approval, "requester_party"), n_digits);
}

static void print_person(const char *lead, const json_t *person)
{
    const char *vote =
        json_flag(person, "retracted") ? "took a yes back" : json_text(person, "vote");
    const char *member = json_text(json_object_get(person, "party"), "member");
    const char *group =
        strcmp(json_text(person, "group"), member) != 0 ? json_text(person, "group") : "";
    const json_t *reason = json_object_get(person, "reason");
    struct buf quoted;

    buf_init(&quoted, TEXT_BYTES_MAX);
    if (reason != nullptr)
        put_quoted(json_span(reason), &quoted);
    (void)printf("%-10s %s%s%s%s%s%s%s%s\n", lead, group, group[0] != 0 ? ": " : "",
                 key_label_of(person).text, json_flag(person, "revoked") ? " [revoked]" : "",
                 vote[0] != 0 ? " " : "", vote, reason != nullptr ? ": " : "", buf_str(&quoted));
    buf_release(&quoted);
}

/* Letters of different scripts can look alike, and a command acts on the exact bytes. */
static void print_exact_command(const json_t *request)
{
    const json_t *command = json_object_get(json_object_get(request, "action"), "command");
    char *shown = json_show(command, 0), *exact = json_show(command, JSON_ENSURE_ASCII);

    if (shown != nullptr && exact != nullptr && strcmp(shown, exact) != 0)
        (void)printf("the command has letters beyond ASCII: %s\n", exact);
    free(shown);
    free(exact);
}

void approval_print(const json_t *approval)
{
    const json_t *approvers = json_object_get(approval, "approvers");
    char when[LEASE_TIME_BYTES];
    struct buf text;

    (void)printf("id         %s\nnamespace  %s\npolicy     %s\nstate      %s\n",
                 approval_shown_id(approval).text, json_text(approval, "namespace"),
                 json_text(approval, "policy"), approval_standing(approval).text);
    if (json_flag(approval, "requester_gone"))
        (void)printf("%-10s (its requester's login or rights have ended, so it cannot use this)\n",
                     "");
    lease_time_text(json_u64(approval, "lapses_ms"), when);
    if (json_u64(approval, "lapses_ms") != 0)
        (void)printf("%-10s %s\n",
                     strcmp(json_text(approval, "stage"), "ended") == 0 ? "kept until" : "expires",
                     when);
    lease_time_text(json_u64(approval, "ended_ms"), when);
    if (json_u64(approval, "ended_ms") != 0)
        (void)printf("ended      %s; this is read from its history\n", when);
    for (size_t i = 0; i < json_array_size(approvers); i++)
        print_person(i == 0 ? "approvers" : "", json_array_get(approvers, i));
    if (json_object_get(approval, "cancelled_by") != nullptr)
        print_person("cancelled", json_object_get(approval, "cancelled_by"));
    if (json_flag(approval, "approvers_missing"))
        (void)printf("approvers  (that version of the policy was dropped; `apm2 object history` "
                     "shows the votes)\n");
    if (json_flag(approval, "reasons_missing"))
        (void)printf(
            "%-10s (reasons may be missing: their records are pruned or did not come in time)\n",
            "");
    buf_init(&text, TEXT_BYTES_MAX);
    approval_request_text(json_object_get(approval, "request"), &text);
    (void)printf("requester  %s\ndigest     %s\nrequest\n%s", approval_requester(approval, 0).text,
                 json_text(approval, "digest"), buf_str(&text));
    print_exact_command(json_object_get(approval, "request"));
    buf_release(&text);
}
