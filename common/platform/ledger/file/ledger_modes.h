/*
 * ledger_modes - closes a node's backups and archive files to other users.
 *
 * Versions up to 0.5.0 wrote them with mode 0644, and so does `cp` from some places.
 */
#ifndef APM2_LEDGER_MODES_H
#define APM2_LEDGER_MODES_H

/* The two files include those whose names go on after a dot, such as FILE.whole. */
struct ledger_places {
    const char *backup;
    const char *arrival; /* ledger.db in the data directory */
    const char *archive; /* a folder, or "" */
};

/* Changes the files that belong to this user. It works on a thread of its own, because a backup's
 * disk may hang. */
void ledger_modes_mend(const struct ledger_places *places);

#endif
