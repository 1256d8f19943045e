"""The two workers of scripts/stages.sh: priority, pauses, limits and times."""

import re

from tree import CampaignTest, wait_for


class Queue(CampaignTest):
    def test_a_filling_stage_is_idle_and_unlimited_beside_the_others(self):
        self.define(
            "kind_of[a]=fills minutes_of[a]=0.01",
            a="chrt -p $$; cat /proc/self/autogroup || echo nice 19; sleep 1; as_one_test true",
            b=f"{wait_for('$APM2_TEST_SCRATCH/a')}; as_one_test chrt -p $$",
        )
        self.assertIn("SCHED_OTHER", self.probe(0, "ab"))
        self.assertRegex(self.read("build/test-logs/a.log"), "(?s)SCHED_IDLE.*nice 19")

    def test_a_filling_stage_that_hangs_is_stopped_after_the_others(self):
        self.define(
            "kind_of[a]=fills minutes_of[a]=0.01",
            a="echo planted; touch build/a; sleep 1000",
            b=f"{wait_for('build/a')}; as_one_test true",
        )
        self.assertRegex(self.probe(1, "ab"), "(?s)a was stopped after.*planted.*FAILED: a")

    def test_a_filling_stage_pauses_on_request(self):
        self.define(
            "kind_of[a]=fills",
            a=f"echo $$ >build/pid; touch build/a; {wait_for('build/b')}; as_one_test true",
            b=f"""{wait_for("build/a")}; touch "$APM2_TEST_QUIET"
                until [[ $(ps -o state= -p $(<build/pid)) == T ]]; do sleep 0.1; done
                as_one_test touch build/b""",
        )
        self.probe(0, "ab")

    def test_a_stage_waits_for_its_preparation(self):
        taken = wait_for("$APM2_TEST_SCRATCH/b.taken")
        self.define(
            f"prepare_b() {{ touch build/begun; {taken}; sleep 1; touch build/ready; }}",
            a=f"{wait_for('build/begun')}; as_one_test true",
            b="as_one_test test -e build/ready",
        )
        self.probe(0, "ab")

    def test_the_cpu_time_of_a_daemon_counts(self):
        self.write("burn.py", "import time\nwhile time.process_time() < 0.6: pass")
        self.define(a="setsid --fork python3 burn.py | cat; as_one_test true")
        row = re.search(r"\na .*CPU +0 min (?!00)\d+ s", self.probe(0, "a"))[0]
        self.assertIn(row, "\n" + self.probe(0, "", "--status"))

    def test_a_stage_does_not_inherit_ignored_signals(self):
        self.define(a='as_one_test test -z "$(trap -p HUP INT QUIT)"')
        self.write("build/ran", "")
        self.call(0, "env", "--ignore-signal=HUP,INT,QUIT", "scripts/campaign")
