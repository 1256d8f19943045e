#include "services/cli/ledger/archive_report.h"

#include <stdio.h>

#include "services/cli/output/output_text.h"

static void add_fault(void *context, const struct archive_fault *fault)
{
#define FAULT_TEXT(name, text) text,
    static const char *const kinds[] = {ARCHIVE_FAULTS(FAULT_TEXT)};
#undef FAULT_TEXT
    struct archive_report *report = context;
    const char *slash = strrchr(fault->path, '/');

    json_array_append_new(report->faults,
                          json_pack("{s:s, s:I, s:I, s:s, s:s}", "kind", kinds[fault->kind],
                                    "first_height", (json_int_t)fault->first, "last_height",
                                    (json_int_t)fault->last, "file",
                                    slash != nullptr ? slash + 1 : "", "message", fault->text));
}

enum apm_err archive_report_make(struct verify_archive *plan, struct archive_report *ret_report,
                                 struct ledger_error *ret_error)
{
    ret_report->faults = json_array();
    plan->fault = add_fault;
    plan->context = ret_report;
    return verify_archive(plan, &ret_report->totals, ret_error);
}

json_t *archive_report_json(const struct archive_report *report)
{
    const struct archive_totals *totals = &report->totals;

    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:O}", "files", (json_int_t)totals->n_files,
                     "height", (json_int_t)totals->height, "blocks", (json_int_t)totals->blocks,
                     "bundles", (json_int_t)totals->bundles, "records", (json_int_t)totals->records,
                     "faults", report->faults);
}

void archive_report_print(const struct archive_report *report)
{
    const struct archive_totals *totals = &report->totals;
    const json_t *fault = nullptr;
    size_t i = 0;

    json_array_foreach(report->faults, i, fault)
    {
        const char *file = json_text(fault, "file");
        (void)printf("BAD: archive, %s%s%s: %s\n", json_text(fault, "kind"),
                     file[0] != 0 ? " in " : "", file, json_text(fault, "message"));
    }
    if (totals->n_faults > 0)
        (void)printf("next: move foreign and overlapping files away, and copy missing or damaged "
                     "ones back from your copy of the archive\n");
    else if (totals->n_files == 0)
        (void)printf("archive: it has no file, and needs none: nothing is pruned\n");
    else
        (void)printf("archive: %llu file%s with the blocks 1 to %llu, %llu bundles, %llu records; "
                     "all history holds from genesis\n",
                     (unsigned long long)totals->n_files, totals->n_files == 1 ? "" : "s",
                     (unsigned long long)totals->height, (unsigned long long)totals->bundles,
                     (unsigned long long)totals->records);
}

void archive_report_release(struct archive_report *report)
{
    json_decref(report->faults);
    report->faults = nullptr;
}
