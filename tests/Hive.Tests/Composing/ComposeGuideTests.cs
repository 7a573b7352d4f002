using Hive.Compose;
using Hive.TestKit;
using Xunit;

namespace Hive.Tests.Composing;

public sealed class ComposeGuideTests
{
    [Fact]
    public void The_file_of_the_guide_needs_no_remark()
    {
        string file = CodeBlock.Read("docs/compose.md").Single(block => block.Language == "yaml").Text;
        var sample = new SampleProject($"{file}\n--- .env\nPASSWORD=sesame");

        Translation? translation = sample.Translate();

        Assert.Empty(sample.Remarks.InOrder);
        Assert.Equal(["db", "web"], translation!.Services.Select(service => service.Workload.Name));
    }
}
