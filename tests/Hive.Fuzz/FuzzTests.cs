using Xunit;
using Xunit.Abstractions;

namespace Hive.Fuzz;

/// <summary>A short run: every parser gets the same cases on every machine.</summary>
public sealed class FuzzTests(ITestOutputHelper output)
{
    private const int Seed = 20_261_217;
    private const int Cases = 10_000;

    public static TheoryData<string> Names => [.. ParserList.All.Select(parser => parser.Name)];

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Broken_input_throws_nothing_and_uses_limited_time_and_memory(string name)
    {
        var fuzzer = new Fuzzer(ParserList.All.Single(parser => parser.Name == name), Seed);
        Finding? found = await Task.Run(() => fuzzer.Run(Cases)).WaitAsync(Poll.Limit);
        output.WriteLine($"seed {Seed}, {fuzzer.Cases} cases");
        Assert.True(found is null, found?.ToString());
    }

    [Theory]
    [MemberData(nameof(Names))]
    public void Valid_samples_are_read(string name)
    {
        Parser parser = ParserList.All.Single(parser => parser.Name == name);
        Assert.NotEmpty(parser.Samples);
        foreach (byte[] sample in parser.Samples) parser.Read(sample);
    }
}
