using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;
using Xunit;

namespace Hive.EndToEnd.Outages;

public sealed class TestimonyTests
{
    [Theory]
    [InlineData(20, 29, 2, false)]
    [InlineData(20, 31, 2, true)]
    [InlineData(20, 5, 3, true)]
    [InlineData(20, 5, null, true)]
    [InlineData(60, 5, 2, true)]
    [InlineData(5, 5, 3, false)]
    public void Lasting_failures_need_a_timely_answer_with_the_right_machine(int length, int answered, int? named, bool isBroken)
    {
        static Period At(int second) => new(TimeSpan.FromSeconds(second), TimeSpan.FromSeconds(second + 1));
        IEnumerable<Harm> harms = Enumerable.Range(0, length).Select(second => new Harm(HarmKind.FailedPage, 1, At(second), ""));
        var answer = new Testimony(At(answered).From, named is { } machine ? [machine] : null);

        Assert.Equal(isBroken, Assert.Single(Testimony.Judge(harms, [new Fault(Trouble.PowerOff, 2, At(0))], [answer])).IsBroken);
    }
}
