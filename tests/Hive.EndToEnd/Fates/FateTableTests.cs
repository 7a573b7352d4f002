using Hive.EndToEnd.Returns;
using Hive.TestKit;
using Xunit;

namespace Hive.EndToEnd.Fates;

/// <summary>The table of fates is complete in itself. The shop's runs compare its rows with real machines.</summary>
public sealed class FateTableTests
{
    private const string Steps = "./test returns ";

    [Fact]
    public void Each_cell_has_a_fate_and_each_fate_a_cell()
    {
        Assert.All(FateTable.Rows, row => Assert.Equal(Enum.GetValues<Mishap>().Length, row.Fates.Length));

        Assert.Equal(
            FateTable.Rows.SelectMany(row => row.Fates).Distinct().Order(StringComparer.Ordinal),
            FateTable.Fates.Select(fate => fate.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Each_fate_names_tests_that_exist_or_cannot_occur()
    {
        ILookup<string, string> sources = Directory
            .EnumerateFiles(Path.Combine(Tool.Repository, "tests"), "*Tests*.cs", SearchOption.AllDirectories)
            .ToLookup(file => Path.GetFileName(file).Split('.')[0]);
        bool Exists(string check) => check.StartsWith(Steps, StringComparison.Ordinal)
            ? check[Steps.Length..].Split(' ').All(name => ReturnStep.All.Any(step => step.Name == name))
            : check.Split('.') is [var type, var method]
                && sources[type].Any(file => File.ReadAllText(file).Contains($" {method}(", StringComparison.Ordinal));

        Assert.All(FateTable.Fates.SelectMany(fate => fate.Checks), check => Assert.True(Exists(check), $"there is no {check}"));
        Assert.All(
            FateTable.Fates.Where(fate => fate.Checks.Length == 0),
            fate => Assert.StartsWith("Cannot occur", fate.Result, StringComparison.Ordinal));
    }

    [Fact]
    public void Path_without_a_row_is_found()
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("hive-fates-");
        string[] files = ["drone-1/claims/any/thing", "drone-1/identity.new", "drone-1/process/novel", "queen-2/novel/file", "novel"];
        foreach (string file in files.Select(file => Path.Combine(data.FullName, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(file)!);
            File.WriteAllText(file, "");
        }

        string[] unknown = [.. FateTable.FindUnknown(data.FullName).Order(StringComparer.Ordinal)];

        data.Delete(recursive: true);
        Assert.Equal(["drone-1/process/novel", "novel", "queen-2/novel/"], unknown);
    }
}
