/* The floor of the node's ledger, and the archive that its settings name. */
#include "services/cli/ops/doctor/doctor.h"

#include "common/platform/ledger/file/archive_list.h"
#include "common/platform/ledger/scan/ledger_scan.h"
#include "common/platform/os/disk_room.h"

typedef unsigned long long ull;

static void check_archive(struct doctor *doctor, const char *folder, uint64_t floor)
{
    struct archive_list list = {0};
    struct ledger_error why = {0};
    struct disk_room room;

    if (archive_list_read(folder, &list, &why) != APM_OK) {
        doctor_report(doctor, FINDING_WARN, "archive", "%s, so nothing is pruned", why.message);
        doctor_next(doctor, "mount or create %s, writable for the node's user", folder);
        return;
    }
    const uint64_t reach = archive_list_reach(&list);
    if (disk_room_of(folder, &room) && disk_is_full(&room)) {
        doctor_report(doctor, FINDING_WARN, "archive", "the disk of %s is full", folder);
        doctor_next(doctor, "make room there: until then nothing is pruned");
    } else if (reach < floor) {
        doctor_report(doctor, FINDING_WARN, "archive", "%s lacks the pruned block %llu", folder,
                      (ull)reach + 1);
        doctor_next(doctor, "apm2 ledger refill");
    } else {
        doctor_report(doctor, FINDING_OK, "archive", "%s has files for all pruned blocks", folder);
    }
    archive_list_release(&list);
}

static void report_floor(struct doctor *doctor, uint64_t floor, uint64_t base)
{
    if (base >= floor) {
        doctor_report(doctor, FINDING_OK, "ledger",
                      "pruned up to block %llu; the database holds the state of block %llu",
                      (ull)floor, (ull)base);
        return;
    }
    doctor_report(doctor, FINDING_WARN, "ledger",
                  "pruned up to block %llu, but the database holds no state to start from",
                  (ull)floor);
    doctor_next(doctor, "apm2 ledger repair");
}

void doctor_pruning(struct doctor *doctor, const struct db_console_setup *setup)
{
    const char *folder = conf_str(doctor->conf, SETTING_ledger_archive);
    struct ledger_scan *scan = nullptr;
    struct ledger_error ignored = {0};
    uint64_t floor = 0, base = 0;

    if (ledger_scan_open(setup, &scan, &ignored) == APM_OK &&
        ledger_scan_floor_height(scan, &floor, &ignored) == APM_OK && floor > 0 &&
        ledger_scan_base_height(scan, &base, &ignored) == APM_OK)
        report_floor(doctor, floor, base);
    ledger_scan_close(&scan);
    if (folder[0] != 0)
        check_archive(doctor, folder, floor);
}
