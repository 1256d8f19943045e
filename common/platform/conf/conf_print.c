#include "common/platform/conf/conf_value.h"

#include "common/platform/db/conninfo.h"

static void print_value(const struct conf *conf, enum setting setting, struct buf *ret_text)
{
    const struct conf_setting *row = conf_setting(setting);
    if (row->type == CONF_conninfo) {
        conninfo_print(conf->values[setting].text, ret_text);
    } else {
        conf_value_print(row, &conf->values[setting], ret_text);
    }
}

static void print_string(struct buf *ret_text, const char *text)
{
    buf_json_string(ret_text, span_of(text, strlen(text)));
}

static void print_json_row(const struct conf *conf, enum setting setting, struct buf *ret_text)
{
    const struct conf_setting *row = conf_setting(setting);
    struct buf value;
    buf_init(&value, 16384);
    print_value(conf, setting, &value);

    buf_printf(ret_text, "{\"name\":\"%s\",\"value\":", row->name);
    print_string(ret_text, buf_str(&value));
    buf_text(ret_text, ",\"origin\":");
    print_string(ret_text, conf_origin(conf, setting));
    buf_text(ret_text, ",\"default\":");
    print_string(ret_text, row->default_text);
    buf_printf(ret_text, ",\"reloadable\":%s,\"help\":", row->is_reloadable ? "true" : "false");
    print_string(ret_text, row->help);
    buf_char(ret_text, '}');
    buf_release(&value);
}

static void print_text_row(const struct conf *conf, enum setting setting, struct buf *ret_text)
{
    struct buf value;
    buf_init(&value, 16384);
    print_value(conf, setting, &value);
    const char *name = conf_setting(setting)->name;
    int pad = 17 - (int)strlen(name);
    buf_printf(ret_text, "%s:%*s%-28s # %s\n", name, pad > 1 ? pad : 1, "",
               value.size == 0 ? "\"\"" : buf_str(&value), conf_origin(conf, setting));
    buf_release(&value);
}

void conf_print(const struct conf *conf, uint32_t sets, enum conf_format format,
                struct buf *ret_text)
{
    bool is_json = format == CONF_FORMAT_JSON;
    bool is_first = true;
    buf_text(ret_text, is_json ? "{\"settings\":[" : "");
    for (enum setting i = 0; i < SETTING_END; i++) {
        if ((conf_setting(i)->set & sets) == 0) {
            continue;
        }
        if (!is_json) {
            print_text_row(conf, i, ret_text);
            continue;
        }
        buf_text(ret_text, is_first ? "" : ",");
        print_json_row(conf, i, ret_text);
        is_first = false;
    }
    buf_text(ret_text, is_json ? "]}\n" : "");
}
