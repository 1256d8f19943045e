#include "common/platform/conf/conf_yaml.h"
#include "common/platform/conf/conf.h"
#include "common/platform/os/text_file.h"
#include "common/platform/os/yaml_event.h"
#include "common/pure/base/must.h"

constexpr unsigned KEY_BYTES_MAX = 128;

/* Where in the file we are: the keys of the open mappings, joined in `path`. */
struct place {
    const char *file;
    const struct conf_sink *sink;
    struct buf *message;
    char path[KEY_BYTES_MAX + 1];
    size_t lengths[CONF_DEPTH_MAX + 1]; /* of `path` outside each open mapping */
    unsigned depth;
    bool has_key; /* a key was read, its value comes next */
    bool is_done;
};

static enum apm_err refuse(struct place *place, size_t line, const char *what)
{
    buf_printf(place->message, "%s:%zu: %s", place->file, line + 1, what);
    return APM_ERR_CONFIG;
}

static enum apm_err on_key(struct place *place, const yaml_event_t *event)
{
    size_t outside = place->lengths[place->depth];
    int length = snprintf(place->path + outside, sizeof(place->path) - outside, "%s%s",
                          outside > 0 ? "." : "", (const char *)event->data.scalar.value);
    if (length < 0 || (size_t)length >= sizeof(place->path) - outside) {
        return refuse(place, event->start_mark.line, "key too long");
    }
    place->has_key = true;
    return APM_OK;
}

/* As YAML 1.2 spells it. An empty value stays an empty text, so that a
 * template with an unset variable does not silently give the default. */
static bool is_null(const yaml_event_t *event)
{
    const char *value = (const char *)event->data.scalar.value;
    const char *tag = (const char *)event->data.scalar.tag;

    if (tag != nullptr)
        return strcmp(tag, YAML_NULL_TAG) == 0;
    return event->data.scalar.plain_implicit &&
           (strcmp(value, "~") == 0 || strcmp(value, "null") == 0 || strcmp(value, "Null") == 0 ||
            strcmp(value, "NULL") == 0);
}

static enum apm_err on_scalar(struct place *place, const yaml_event_t *event)
{
    size_t line = event->start_mark.line;
    const char *value = (const char *)event->data.scalar.value;
    if (place->depth == 0) {
        /* An empty document is one empty scalar. */
        return value[0] == 0 || is_null(event)
                   ? APM_OK
                   : refuse(place, line,
                            "expected `key: value` lines, with a plain space after the colon");
    }
    if (strlen(value) != event->data.scalar.length) {
        return refuse(place, line, "a value holds a 0 byte");
    }
    if (!place->has_key) {
        return on_key(place, event);
    }
    place->has_key = false;
    return place->sink->put(place->sink->arg, place->path, is_null(event) ? nullptr : value,
                            (unsigned)line + 1);
}

static enum apm_err on_mapping(struct place *place, const yaml_event_t *event)
{
    size_t line = event->start_mark.line;
    if (place->depth > 0 && !place->has_key) {
        return refuse(place, line, "a mapping cannot be a key");
    }
    if (place->depth == CONF_DEPTH_MAX) {
        return refuse(place, line, "nested too deeply");
    }
    place->depth++;
    place->lengths[place->depth] = strlen(place->path);
    place->has_key = false;
    return APM_OK;
}

static enum apm_err on_event(struct place *place, const yaml_event_t *event)
{
    switch ((int)event->type) {
    case YAML_SCALAR_EVENT:
        return on_scalar(place, event);
    case YAML_MAPPING_START_EVENT:
        return on_mapping(place, event);
    case YAML_MAPPING_END_EVENT:
        place->path[place->lengths[place->depth]] = 0;
        place->depth--;
        return APM_OK;
    case YAML_SEQUENCE_START_EVENT:
        return refuse(place, event->start_mark.line, "a list is not allowed here");
    case YAML_ALIAS_EVENT:
        return refuse(place, event->start_mark.line, "an alias is not allowed here");
    case YAML_STREAM_END_EVENT:
        place->is_done = true;
        return APM_OK;
    default: /* starts and ends of stream and document */
        return APM_OK;
    }
}

enum apm_err conf_yaml_read(const char *path, const struct conf_sink *sink, struct buf *message)
{
    struct buf content;
    struct error_detail why = {""};
    enum apm_err err =
        text_file_read(path, CONF_FILE_BYTES_MAX, TEXT_FILE_UNCHECKED, &content, &why);
    if (err != APM_OK) {
        buf_text(message, why.text);
        return err == APM_ERR_TOO_LARGE ? APM_ERR_CONFIG : err;
    }

    yaml_parser_t parser;
    struct place place = {.file = path, .sink = sink, .message = message};
    MUST(yaml_parser_initialize(&parser) != 0);
    yaml_parser_set_input_string(&parser, (const uint8_t *)buf_str(&content), content.size);
    while (err == APM_OK && !place.is_done) {
        yaml_event_t event;
        err = yaml_event_next(&parser, buf_span(&content), &event, &why)
                  ? on_event(&place, &event)
                  : refuse(&place, event.start_mark.line, why.text);
        yaml_event_delete(&event);
    }
    yaml_parser_delete(&parser);
    buf_release(&content);
    return err;
}
