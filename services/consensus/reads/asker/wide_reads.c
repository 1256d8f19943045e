#include "services/consensus/reads/asker/wide_reads.h"

#include <stdlib.h>

#include "common/platform/os/file.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/object/object_fact.h"

#define FILE_BYTES_MAX (16 + WIDE_READS_MAX * (sizeof(struct wide_read) + 16))

/* ---- noting ---- */

/* The size of the longest folder that holds both. */
static size_t common_folder(struct span a, struct span b)
{
    size_t size = 0;

    for (size_t i = 0; i < a.size && i < b.size && a.data[i] == b.data[i]; i++)
        if (a.data[i] == '/')
            size = i + 1;
    return size;
}

static void add(struct wide_reads *notes, const struct key *key, struct span space,
                struct span prefix)
{
    struct wide_read note = {.key = *key};

    if (notes->n == WIDE_READS_MAX) {
        notes->is_changed |= !notes->is_incomplete;
        notes->is_incomplete = true;
        return;
    }
    if (!span_to_text(space, note.space, sizeof(note.space)) ||
        (prefix.size > 0 && !span_to_text(prefix, note.prefix, sizeof(note.prefix))))
        return;
    if (notes->list == nullptr)
        notes->list = mem_new(WIDE_READS_MAX, sizeof(note));
    notes->list[notes->n++] = note;
    notes->is_changed = true;
}

static bool is_of(const struct wide_read *note, const struct key *key, struct span space)
{
    return key_eq(&note->key, key) && span_eq(log_text(note->space), space);
}

static void remove_all_of(struct wide_reads *notes, const struct key *key, struct span space)
{
    uint32_t n = 0;

    for (uint32_t i = 0; i < notes->n; i++)
        if (!is_of(&notes->list[i], key, space))
            notes->list[n++] = notes->list[i];
    notes->n = n;
}

void wide_reads_note(struct wide_reads *notes, const struct key *key, struct span space,
                     struct span name)
{
    uint32_t n_of_key = 0;

    name.size = min_u64(name.size, EVENT_RESOURCE_MAX);
    if (name.size > 0 && !object_name_is_valid(name, EVENT_RESOURCE_MAX))
        return; /* nothing has such a name */
    for (uint32_t i = 0; i < notes->n; i++) {
        struct wide_read *note = &notes->list[i];
        if (!is_of(note, key, space))
            continue;
        if (span_begins_with(name, log_text(note->prefix)))
            return;
        const size_t size = common_folder(name, log_text(note->prefix));
        if (size > 0) {
            note->prefix[size] = 0;
            notes->is_changed = true;
            return;
        }
        n_of_key++;
    }
    if (name.size == 0 || n_of_key == WIDE_READS_OF_KEY_MAX) {
        remove_all_of(notes, key, space);
        name.size = 0;
    }
    add(notes, key, space, name);
}

/* ---- the file ---- */

static char *path_in(const char *data_dir)
{
    return mem_printf("%s/wide-reads", data_dir);
}

void wide_reads_load(struct wide_reads *notes, const char *data_dir)
{
    char *path = path_in(data_dir);
    struct buf bytes;

    if (file_read(path, FILE_BYTES_MAX, &bytes) == APM_OK) {
        struct reader reader = reader_of(buf_span(&bytes));
        notes->is_incomplete = reader_u64(&reader) != 0;
        for (;;) {
            const struct span key = reader_bin(&reader, sizeof(struct key));
            const struct span space = reader_bin(&reader, ID_BYTES_MAX);
            const struct span prefix = reader_bin(&reader, EVENT_RESOURCE_MAX);
            struct key whole;
            if (reader.verdict != WIRE_OK || key.size != sizeof(whole.b))
                break;
            memcpy(whole.b, key.data, key.size);
            wide_reads_note(notes, &whole, space, prefix);
        }
        buf_release(&bytes);
    }
    notes->is_changed = false;
    free(path);
}

void wide_reads_save(struct wide_reads *notes, const char *data_dir)
{
    if (!notes->is_changed)
        return;
    struct writer writer = writer_of(mem_new(FILE_BYTES_MAX, 1), FILE_BYTES_MAX);
    char *path = path_in(data_dir);

    writer_u64(&writer, notes->is_incomplete);
    for (uint32_t i = 0; i < notes->n; i++) {
        writer_bin(&writer, span_of(notes->list[i].key.b, sizeof(struct key)));
        writer_bin(&writer, log_text(notes->list[i].space));
        writer_bin(&writer, log_text(notes->list[i].prefix));
    }
    MUST(!writer.overflow);
    const enum apm_err err = file_replace(path, span_of(writer.out, writer.size));
    if (err != APM_OK)
        LOG_WARN("wide_reads_not_kept", F_ERR(err), F_STR("path", path));
    notes->is_changed = false;
    free(writer.out);
    free(path);
}

void wide_reads_release(struct wide_reads *notes)
{
    free(notes->list);
    *notes = (struct wide_reads){};
}
