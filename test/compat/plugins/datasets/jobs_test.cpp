// Tests the jobs of plugin ABI 1.3 through <mr/test.hpp>. What it prints is compared.
#include "jobs.cpp"  // NOLINT(bugprone-suspicious-include): a job has no header

#include <iostream>
#include <mr/test.hpp>

int main() {  // NOLINT(bugprone-exception-escape): an exception fails the check
  const std::vector<Visit> visits = {{"a", 10, 1.5, "en"}, {"a", 30, std::nullopt, std::nullopt}};
  std::cout << mr::test::Run<Traffic>().rows(visits).run().sorted_text();
  std::cout << mr::test::Run<Measure>().rows(visits).run().sorted_text();
  std::cout << mr::test::Run<Payments>()
                   .input("a.csv", "zip;day;amount\n01234;31.01.2026;1,5\n7;01.02.2026;NA\n")
                   .csv_null("NA")
                   .decimal_comma()
                   .date_format("%d.%m.%Y")
                   .run()
                   .sorted_text();
}
