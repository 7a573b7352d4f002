using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Compatibility;

/// <summary>A committed list of what users rely on, one fact on each line. It only ever grows.</summary>
internal sealed class PromisedList(string file)
{
    private const string Extend = "HIVE_EXTEND_LISTS";

    public static PromisedList Named(string name) =>
        new(Path.Combine(Tool.Repository, "tests", "Hive.Tests", "Compatibility", "lists", name + ".txt"));

    public string[] Lines => File.ReadAllLines(file);

    /// <summary>Fails if the product lacks a line of the list, or the list lacks a line of the product.</summary>
    public void Check(IEnumerable<string> present)
    {
        if (Compare([.. present], extend: Environment.GetEnvironmentVariable(Extend) == "1") is { } problem) Assert.Fail(problem);
    }

    /// <summary>Null if the list and the product agree.</summary>
    /// <param name="extend">Add the product's new lines to the file.</param>
    public string? Compare(string[] present, bool extend)
    {
        string[] promised = Lines, lost = [.. promised.Except(present)], added = [.. present.Except(promised)];
        if (extend && added.Length > 0) File.WriteAllLines(file, promised.Concat(added).Order(StringComparer.Ordinal));
        if (lost.Length > 0)
        {
            return $"Users rely on these lines of {file}, and Hive no longer has them. "
                + $"Bring them back, if need be as an alias or an obsolete forward:\n{string.Join('\n', lost)}";
        }
        if (extend || added.Length == 0) return null;
        return $"These lines are not in {file} yet. To promise them for all later releases, "
            + $"run `{Extend}=1 ./test --filter Compatibility` and commit the list:\n{string.Join('\n', added)}";
    }
}
