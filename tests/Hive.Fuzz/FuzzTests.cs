using Xunit;
using Xunit.Abstractions;

namespace Hive.Fuzz;

/// <summary>A short run: every parser gets the same cases on every machine.</summary>
public sealed class FuzzTests(ITestOutputHelper output)
{
    private const int Seed = 20_261_217;
    private const int FewCases = 2_500, ManyCases = 10_000;

    public static TheoryData<string> Names => [.. ParserList.All.Select(parser => parser.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public Task Broken_input_throws_nothing_and_uses_limited_time_and_memory(string name) => FuzzAsync(name, FewCases);

    [Theory, Trait(TestRun.Length, TestRun.Minutes)]
    [MemberData(nameof(Names))]
    public Task Many_broken_inputs_throw_nothing_and_use_limited_time_and_memory(string name) => FuzzAsync(name, ManyCases);

    [Theory]
    [MemberData(nameof(Names))]
    public void Valid_samples_are_read(string name)
    {
        Parser parser = ParserList.All.Single(parser => parser.Name == name);
        Assert.NotEmpty(parser.Samples);
        foreach (byte[] sample in parser.Samples) parser.Read(sample);
    }

    private async Task FuzzAsync(string name, int cases)
    {
        var fuzzer = new Fuzzer(ParserList.All.Single(parser => parser.Name == name), Seed);
        Finding? found = await Task.Run(() => fuzzer.Run(cases)).WaitAsync(Poll.Limit);
        output.WriteLine($"seed {Seed}, {fuzzer.Cases} cases");
        Assert.True(found is null, found?.ToString());
    }
}
