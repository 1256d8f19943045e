#include "common/platform/schema/schema_locate.h"

#include <microhttpd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/platform/json/json_input.h"
#include "common/platform/json/yaml_input.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/text_file.h"
#include "common/platform/schema/schema_tree.h"
#include "common/platform/schema/value_json.h"

constexpr unsigned ADDRESS_BYTES_MAX = 2048;
#define LIBRARY_BYTES_MAX (64u * MIB)
constexpr unsigned LIBRARY_VALUES_MAX = 1000000;
constexpr unsigned SEARCHED_MAX = 4000000;

static bool ends_with(const char *text, const char *end)
{
    return strlen(text) >= strlen(end) && strcasecmp(text + strlen(text) - strlen(end), end) == 0;
}

/* Catalogues write the bound of an unsigned 64-bit field, which the YAML reader takes as a real. */
static bool has_large_integer(struct span text)
{
    json_error_t error = {.line = 0};

    json_decref(json_loadb((const char *)text.data, text.size, JSON_ALLOW_NUL, &error));
    return json_error_code(&error) == json_error_numeric_overflow &&
           strstr(error.text, "integer") != nullptr;
}

enum apm_err schema_text_parse(const char *path, struct span text, json_t **ret_json,
                               struct error_detail *ret_detail)
{
    const enum apm_err err = json_input_parse(
        text, JSON_INPUT_SCALAR | JSON_INPUT_DENSE | JSON_INPUT_NUL, ret_json, ret_detail);
    size_t first = 0;

    while (first < text.size && text.data[first] <= ' ')
        first++;
    if (err == APM_OK)
        return explain(ret_detail, APM_OK, "%s", "");
    if (first == text.size)
        return err;
    const bool is_json = !ends_with(path, ".yaml") && !ends_with(path, ".yml") &&
                         (ends_with(path, ".json") || strchr("{[/", text.data[first]) != nullptr);
    if (is_json && (err == APM_ERR_TOO_LARGE || !has_large_integer(text)))
        return err;
    return yaml_input_parse(text, ret_json, ret_detail);
}

struct schema_library schema_library_new(void)
{
    return (struct schema_library){.files = json_object(), .texts = json_object()};
}

void schema_library_release(struct schema_library *library)
{
    json_decref(library->files);
    json_decref(library->texts);
}

/* ---- addresses ---- */

/* Takes the text, and returns one that lasts as long as the library. */
static const char *keep(struct schema_library *library, char *text)
{
    (void)json_object_set_new_nocheck(library->texts, text, json_null());
    const char *kept = json_object_iter_key(json_object_iter_at(library->texts, text));
    free(text);
    return kept;
}

static bool has_scheme(const char *address)
{
    return address[strcspn(address, ":/#?")] == ':';
}

/* Up to and with the last slash among the first `size` bytes. */
static size_t folder_size(const char *address, size_t size)
{
    while (size > 0 && address[size - 1] != '/')
        size--;
    return size;
}

static size_t origin_size(const char *address)
{
    const char *host = strstr(address, "://");

    return host != nullptr ? (size_t)(host + 3 - address) + strcspn(host + 3, "/") : 0;
}

/* Without the fragment. */
static const char *resolve(struct schema_library *library, const char *base, const char *reference)
{
    const size_t origin = origin_size(base);
    size_t kept = reference[0] == '/' ? origin : folder_size(base, strlen(base));

    if (reference[0] == 0 || reference[0] == '#')
        return base;
    if (has_scheme(reference))
        kept = 0;
    if (strncmp(reference, "./", 2) == 0)
        reference += 2;
    for (; strncmp(reference, "../", 3) == 0 && kept > origin + 1; reference += 3)
        kept = folder_size(base, kept - 1);
    return keep(library,
                mem_printf("%.*s%.*s", (int)kept, base, (int)strcspn(reference, "#"), reference));
}

/* Replaces each %HH. Free the text. */
static char *unescaped(const char *text, size_t size)
{
    char *out = mem_printf("%.*s", (int)size, text);

    (void)MHD_http_unescape(out);
    return out;
}

/* ---- scopes ---- */

static const char *word_of(const json_t *schema, const char *keyword)
{
    const json_t *value = json_object_get(schema, keyword);
    const char *word =
        json_string_length(value) <= ADDRESS_BYTES_MAX ? value_json_word(value) : nullptr;

    return word != nullptr ? word : "";
}

static const char *id_of(const struct schema_scope *scope)
{
    const char *id = word_of(scope->schema, "$id");

    if (scope->is_old && scope->schema != scope->top && word_of(scope->schema, "$ref")[0] != 0)
        return "";
    return id[0] == 0 && scope->is_old ? word_of(scope->schema, "id") : id;
}

struct schema_scope schema_scope_enter(struct schema_library *library, struct schema_scope outer,
                                       json_t *schema)
{
    const char *dialect = word_of(schema, "$schema");
    struct schema_scope scope = outer;

    scope.schema = schema;
    if (dialect[0] != 0)
        scope.is_old = strstr(dialect, "/draft-0") != nullptr;
    const char *id = id_of(&scope);
    if (id[0] != 0 && id[0] != '#') {
        scope.resource = schema;
        scope.base = resolve(library, outer.base, id);
    }
    return scope;
}

struct schema_scope schema_scope_of(struct schema_library *library, const char *path, json_t *file,
                                    json_t *top)
{
    const struct schema_scope outer = {
        .path = path, .file = file, .top = top, .resource = top, .base = ""};

    return schema_scope_enter(library, outer, top);
}

/* ---- within a file ---- */

struct search {
    struct schema_library *library;
    const char *address, *anchor; /* nullptr: the resource itself */
    struct schema_scope *found;
};

static bool is_sought(const struct search *search, const struct schema_scope *scope)
{
    const char *fragment = strchr(id_of(scope), '#');

    if (strcmp(scope->base, search->address) != 0)
        return false;
    return search->anchor == nullptr ||
           strcmp(word_of(scope->schema, "$anchor"), search->anchor) == 0 ||
           strcmp(word_of(scope->schema, "$dynamicAnchor"), search->anchor) == 0 ||
           (fragment != nullptr && strcmp(fragment + 1, search->anchor) == 0);
}

static bool search_in(const struct search *search, struct schema_scope scope);

static bool search_keyword(const struct search *search, struct schema_scope scope, json_t *value,
                           bool has_names)
{
    const char *name;
    json_t *member, *named = has_names ? value : nullptr;

    for (size_t i = 0; i < json_array_size(value); i++)
        if (search_keyword(search, scope, json_array_get(value, i), false))
            return true;
    json_object_foreach(named, name, member)
    {
        if (search_keyword(search, scope, member, false))
            return true;
    }
    return !has_names && ++search->library->n_searched < SEARCHED_MAX &&
           search_in(search, schema_scope_enter(search->library, scope, value));
}

static bool search_in(const struct search *search, struct schema_scope scope)
{
    const char *keyword;
    json_t *value;

    if (is_sought(search, &scope)) {
        *search->found = scope;
        return true;
    }
    json_object_foreach(scope.schema, keyword, value)
    {
        const enum keyword_role role =
            json_is_string(value) ? KEYWORD_CHECK : keyword_role(keyword);
        const bool has_names = role == KEYWORD_NAMED || role == KEYWORD_STRUCTURE;
        if ((has_names || role == KEYWORD_SCHEMAS) &&
            search_keyword(search, scope, value, has_names))
            return true;
    }
    return false;
}

static json_t *member_named(const json_t *parent, const char *token, size_t size)
{
    char *name = mem_new(size + 1, 1), *end = nullptr;

    for (size_t i = 0, n = 0; i < size; i++, n++) {
        name[n] = token[i];
        if (token[i] == '~' && (token[i + 1] == '0' || token[i + 1] == '1'))
            name[n] = token[++i] == '0' ? '~' : '/';
    }
    const size_t index = strtoull(name, &end, 10);
    json_t *member = json_is_array(parent) && size > 0 && *end == 0 ? json_array_get(parent, index)
                                                                    : json_object_get(parent, name);
    free(name);
    return member;
}

static bool follow(struct schema_library *library, struct schema_scope scope, const char *fragment,
                   struct schema_scope *ret_target)
{
    if (fragment[0] != '/' && fragment[0] != 0)
        return search_in(&(struct search){library, scope.base, fragment, ret_target}, scope);
    for (size_t size; fragment[0] != 0 && scope.schema != nullptr; fragment += 1 + size) {
        size = strcspn(fragment + 1, "/");
        scope = schema_scope_enter(library, scope, member_named(scope.schema, fragment + 1, size));
    }
    *ret_target = scope;
    return scope.schema != nullptr;
}

/* ---- other files ---- */

/* NOLINTNEXTLINE(misc-no-recursion): the parsers limit the depth */
static size_t count_values(json_t *json)
{
    size_t n = 1;

    for (size_t i = 0; i < json_array_size(json); i++)
        n += count_values(json_array_get(json, i));
    for (void *at = json_object_iter(json); at != nullptr; at = json_object_iter_next(json, at))
        n += count_values(json_object_iter_value(at));
    return n;
}

/* Takes the path. NOT_FOUND: it names no regular file. */
static enum apm_err open_file(struct schema_library *library, char *typed,
                              struct schema_scope *ret_scope, struct error_detail *detail)
{
    char *real = realpath(typed, nullptr);
    const char *path = real != nullptr ? keep(library, real) : "";
    json_t *file = json_object_get(library->files, path);
    struct stat status;
    struct buf text;

    free(typed);
    if (file == nullptr) {
        if (stat(path, &status) != 0 || !S_ISREG(status.st_mode))
            return APM_ERR_NOT_FOUND;
        library->n_bytes += (size_t)status.st_size;
        if (library->n_bytes > LIBRARY_BYTES_MAX)
            return explain(detail, APM_ERR_TOO_LARGE, "the files together have more than 64 MiB");
        enum apm_err err =
            text_file_read(path, SCHEMA_FILE_BYTES_MAX, TEXT_FILE_UNCHECKED, &text, detail);
        if (err != APM_OK)
            return err;
        err = schema_text_parse(path, buf_span(&text), &file, detail);
        if (err == APM_OK && detail->text[0] != 0)
            (void)explain(&library->doubt, APM_OK, "%s: %s", path + folder_size(path, strlen(path)),
                          detail->text);
        buf_release(&text);
        if (err != APM_OK)
            return err;
        (void)json_object_set_new_nocheck(library->files, path, file);
        library->n_values += count_values(file);
        if (library->n_values > LIBRARY_VALUES_MAX)
            return explain(detail, APM_ERR_TOO_LARGE, "the files together have too many values");
    }
    *ret_scope = schema_scope_of(library, path, file, file);
    return APM_OK;
}

/* A copy of a catalogue has the folders of its site. nullptr: the address is on another site. */
static const char *local_name(struct schema_library *library, const char *base,
                              const char *reference)
{
    const char *address = resolve(library, base, reference);
    size_t common = folder_size(base, strlen(base));
    const char *up = "";

    if (!has_scheme(reference) && (reference[0] != '/' || origin_size(base) == 0))
        return keep(library, unescaped(reference, strcspn(reference, "#")));
    if (strncmp(address, "file:///", strlen("file:///")) == 0)
        return keep(library,
                    unescaped(address + strlen("file://"), strlen(address) - strlen("file://")));
    if (origin_size(base) == 0 || strncmp(address, base, origin_size(base) + 1) != 0)
        return nullptr;
    for (; strncmp(address, base, common) != 0; common = folder_size(base, common - 1))
        up = keep(library, mem_printf("../%s", up));
    return keep(library, mem_printf("%s%s", up, address + common));
}

/* Catalogues leave the extension out, or name files from their top folder. A file further up counts
 * only if its $id confirms that it is meant. */
static enum apm_err find_file(struct schema_library *library, const struct schema_scope *from,
                              const char *reference, struct schema_scope *ret_scope,
                              struct error_detail *detail)
{
    static const char *const tries[][2] = {{"", ""},    {"", ".json"},    {"", ".yaml"},
                                           {"../", ""}, {"../", ".json"}, {"../../", ""}};
    const char *name = local_name(library, from->base, reference);

    if (name == nullptr)
        return explain(
            detail, APM_ERR_NOT_FOUND,
            "nothing is fetched from the network; save that schema, and refer to its file");
    const int folder = name[0] == '/' ? 0 : (int)folder_size(from->path, strlen(from->path));
    for (size_t i = 0; i < N_ELEMENTS(tries); i++) {
        const enum apm_err err = open_file(
            library, mem_printf("%.*s%s%s%s", folder, from->path, tries[i][0], name, tries[i][1]),
            ret_scope, detail);
        if (tries[i][0][0] == 0 ? err != APM_ERR_NOT_FOUND
                                : err == APM_OK && ends_with(ret_scope->base, name))
            return err;
    }
    return explain(detail, APM_ERR_NOT_FOUND,
                   "there is no file %.*s%s, and nothing is fetched from the network", folder,
                   from->path, name);
}

bool schema_locate(struct schema_library *library, const struct schema_scope *from,
                   const char *reference, struct schema_scope *ret_target,
                   struct error_detail *ret_detail)
{
    const struct schema_scope top = schema_scope_of(library, from->path, from->file, from->top);
    const size_t size = strcspn(reference, "#");
    struct schema_scope resource = *from;

    resource.schema = from->resource;
    if (size > 0 &&
        !search_in(
            &(struct search){library, resolve(library, from->base, reference), nullptr, &resource},
            top) &&
        find_file(library, from, reference, &resource, ret_detail) != APM_OK)
        return false;
    const char *typed = reference + size + (reference[size] == '#');
    const char *fragment = keep(library, unescaped(typed, strlen(typed)));
    if (follow(library, resource, fragment, ret_target))
        return true;
    /* The steps of a definition may share schemas at its top. */
    if (size == 0 && (follow(library, top, fragment, ret_target) ||
                      follow(library, schema_scope_of(library, from->path, from->file, from->file),
                             fragment, ret_target)))
        return true;
    (void)explain(ret_detail, APM_ERR_NOT_FOUND, "the file has nothing at this place");
    return false;
}
